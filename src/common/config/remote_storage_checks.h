// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a topic's settings of tiered storage ask of each other (KIP-405). This program has no tiered storage of its own;
// a controller keeps the settings for brokers that have.

#pragma once

#include <functional>
#include <string_view>

#include "common/config/server_config.h"

namespace castellan::config {

// `integer`: the value of a topic key as it will hold.
Result<void> check_remote_storage(const ConfigMap& before, const ConfigMap& after, const ServerConfig& server,
                                  const std::function<int64_t(std::string_view key)>& integer);

}  // namespace castellan::config
