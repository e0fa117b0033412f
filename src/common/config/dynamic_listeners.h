// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A broker's listeners and their SSL and SASL settings, as its dynamic settings change them (KIP-226). Apache Kafka's
// counterpart is DynamicListenerConfig. `file` is the configuration of server.properties, and a ConfigMap holds the
// dynamic settings of this one broker. Pure.

#pragma once

#include "common/config/server_config.h"

namespace castellan::config {

// Whether a key without a listener prefix is an SSL, SASL or principal setting.
bool is_security_key(std::string_view key);

// Those that decide which listeners there are and how they are secured.
ConfigMap listener_settings_in(ConfigMap dynamic);
// Those that secure one listener: with its prefix, or without any. A controller listener takes only its stores.
ConfigMap security_settings_in(const ServerConfig& file, ConfigMap dynamic, const std::string& listener);

// The file with the listener settings applied. The listeners that it advertises stay, with their protocols.
// INVALID_REQUEST if the result is invalid.
Result<ServerConfig> with_listener_settings(const ServerConfig& file, const ConfigMap& dynamic);

// Whether a running broker accepts this change. INVALID_REQUEST.
Result<void> validate_listener_change(const ServerConfig& file, const ConfigMap& before, const ConfigMap& after);

// Whether others depend on the address of this listener, so that it changes only with a restart.
bool has_fixed_address(const ServerConfig& file, const std::string& listener);

// What a broker registers while these broker listeners are open.
std::vector<Listener> listeners_to_advertise(const ServerConfig& file, const std::vector<Listener>& open);

}  // namespace castellan::config
