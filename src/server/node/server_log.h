// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A node's log: lines on standard output and in $LOG_DIR/server.log, through spdlog's default logger.

#pragma once

#include "common/config/server_config.h"

namespace castellan::node {

// Before any other thread. The level is $KAFKA_LOG4J_ROOT_LOGLEVEL, or INFO.
void set_up_log();

// Apache Kafka's words for a node that serves, at every level: Testcontainers and scripts wait for them. Any thread.
void log_started(const config::ServerConfig& config);

}  // namespace castellan::node
