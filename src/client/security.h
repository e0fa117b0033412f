// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a Java client's properties say of its connections: security.protocol, ssl.*, sasl.*.

#pragma once

#include "common/config/properties.h"
#include "system/io/transport.h"

namespace castellan::client {

// Opens the stores that they name, once; the factory serves any number of connections and threads. None for PLAINTEXT.
// INVALID_CONFIG names the key.
Result<io::ClientTransportFactory> transport_of(const config::ConfigMap& properties);

// Whether transport_of() handles this key.
bool is_security_key(std::string_view key);

}  // namespace castellan::client
