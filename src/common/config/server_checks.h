// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What has to hold between the keys of a server.properties, beyond each key's own limit. The rules are Kafka's (KafkaConfig.validateValues and the
// coordinators' own), with its words, since scripts look for them. For config/ itself.

#pragma once

#include "common/config/violation.h"

namespace castellan::config {

// INVALID_CONFIG for the first rule that does not hold.
Checked<> check_server(const ServerConfig& server);

// max.connections.per.ip.overrides: how many connections each of the addresses may have.
Result<std::map<std::string, int64_t>> connection_limits(const Values& values);

}  // namespace castellan::config
