// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The node's loggers as Kafka's tools see them (KIP-412): names and levels that can be changed while it runs. There is
// one, "root".
//
// Any thread.

#pragma once

#include <span>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/base/result.h"
#include "common/config/alter.h"

namespace castellan::broker {

struct Logger {
  std::string name;
  std::string level;  // FATAL, ERROR, WARN, INFO, DEBUG or TRACE
};

std::vector<Logger> loggers();

// INVALID_CONFIG for a level that is not there.
Result<void> set_root_level(std::string_view level);

// IncrementalAlterConfigs of the resource BROKER_LOGGER with this name, on the node `own`: all changes or none. INVALID_CONFIG for a logger
// or level that is not there.
Result<void> alter_loggers(NodeId own, const std::string& resource, std::span<const config::Change> changes, bool validate_only);

}  // namespace castellan::broker
