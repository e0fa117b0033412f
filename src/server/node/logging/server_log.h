// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A node's log: lines on standard output and in $LOG_DIR/server.log, through spdlog's default logger.

#pragma once

#include "common/base/time.h"
#include "common/config/server_config.h"
#include "common/logging/logger.h"
#include "metadata/authorizer/decision_log.h"

namespace castellan::node {

// Before any other thread. $KAFKA_LOG4J_ROOT_LOGLEVEL and $KAFKA_LOG4J_LOGGERS set the first levels.
void set_up_log(const config::ServerConfig& config);

// For quorum::Options::print.
std::function<void(logging::Level level, const std::string& line)> printer_for(const logging::Logger& logger);
// Writes decisions to kafka.authorizer.logger at DEBUG, and filters at TRACE.
const security::DecisionLog& authorizer_log();

// Apache Kafka's words for a node that serves, at every level: Testcontainers and scripts wait for them. Any thread.
// `bound_ports` has the port of each listener, by name.
void log_started(const config::ServerConfig& config, const std::map<std::string, uint16_t>& bound_ports, WallTime now);

}  // namespace castellan::node
