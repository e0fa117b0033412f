// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Dynamic settings that start with listener.name., and that no listener reads. Apache Kafka stores them silently, so a
// mistyped change of users or of a truststore looks as if it were in force. Pure.

#pragma once

#include "common/config/server_config.h"

namespace castellan::config {

// INVALID_REQUEST for a key that no listener can ever read: one with a capital letter, or with an unknown mechanism.
Result<void> validate_listener_prefix(std::string_view key);

// One message for each prefixed setting that the listeners of `server` do not read. A setting for a listener that does
// not exist is valid, because a later request may add the listener.
std::vector<std::string> unused_listener_settings(const ServerConfig& server, const ConfigMap& dynamic);

}  // namespace castellan::config
