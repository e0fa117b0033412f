// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a topic's settings of tiered storage ask of each other (KIP-405), and which of a broker's settings belong
// to its plug-ins. Pure.

#pragma once

#include <functional>
#include <string_view>

#include "common/config/server_config.h"

namespace castellan::config {

// `integer`: the value of a topic key as it will hold.
Result<void> check_remote_storage(const ConfigMap& before, const ConfigMap& after, const ServerConfig& server,
                                  const std::function<int64_t(std::string_view key)>& integer);

// INVALID_CONFIG if a broker's settings name a storage manager or a metadata manager that is not built in.
Result<void> check_remote_classes(const ConfigMap& given);

// Whether the key has the prefix of one of those two managers.
bool is_remote_plugin_key(const ConfigMap& given, std::string_view key);

}  // namespace castellan::config
