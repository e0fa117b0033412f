// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/server_log.h"

#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>

#include "auth/java_compat/system_properties.h"
#include "broker/loggers.h"
#include "common/base/upper_case.h"
#include "server/node/log_sink.h"

namespace castellan::node {
namespace {

std::string log_file_path() {
  const char* folder = std::getenv("LOG_DIR");
  if (folder == nullptr || *folder == '\0') return "";
  std::string path = fmt::format("{}/server.log", folder);
  struct stat file{}, output{};
  const bool is_standard_output = ::stat(path.c_str(), &file) == 0 && ::fstat(STDOUT_FILENO, &output) == 0 &&
                                  file.st_dev == output.st_dev && file.st_ino == output.st_ino;
  return is_standard_output ? "" : path;
}

void warn_about_log4j_file() {
  for (const char* property : {"log4j2.configurationFile", "log4j.configurationFile", "log4j.configuration"}) {
    const auto file = jvm::system_property(property);
    if (!file) continue;
    return spdlog::warn(
        "the log4j file {} (-D{}) is ignored. The log goes to standard output and, if LOG_DIR is set, to "
        "LOG_DIR/server.log. KAFKA_LOG4J_ROOT_LOGLEVEL or kafka-configs.sh --entity-type broker-loggers sets its level",
        *file, property);
  }
}

}  // namespace

void set_up_log() {
  auto logger = std::make_shared<spdlog::logger>(
      "castellan", make_log_sink(std::make_shared<spdlog::sinks::stdout_sink_st>(), {log_file_path()}));
  logger->set_pattern("[%Y-%m-%d %H:%M:%S.%e] %l %v");
  logger->set_level(spdlog::level::info);
  logger->flush_on(spdlog::level::info);
  spdlog::set_default_logger(std::move(logger));
  warn_about_log4j_file();

  const char* level = std::getenv("KAFKA_LOG4J_ROOT_LOGLEVEL");
  if (level == nullptr || *level == '\0') return;
  if (const auto set = broker::set_root_level(upper_case(level)); !set) {
    spdlog::warn("KAFKA_LOG4J_ROOT_LOGLEVEL is left out: {}", set.error().message);
  }
}

void log_started(const config::ServerConfig& config) {
  spdlog::logger always("castellan", spdlog::default_logger_raw()->sinks().front());
  if (config.is_broker) {
    always.info("[BrokerLifecycleManager id={}] The broker has been unfenced. Transitioning from RECOVERY to RUNNING.",
                config.node_id);
  }
  always.info("[KafkaRaftServer nodeId={}] Kafka Server started (kafka.server.KafkaRaftServer)", config.node_id);
}

}  // namespace castellan::node
