// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Which of Apache Kafka's settings Castellan refuses or ignores. Pure.

#pragma once

#include "common/config/server_config.h"
#include "metadata/image/image.h"
#include "tools/doctor/report.h"

namespace castellan::cli::doctor {

// `where` names the file or the node. Returns the keys that prevent Castellan from starting.
std::vector<std::string> check_compatibility(const config::ConfigMap& settings, bool is_broker, std::string_view where,
                                             Report& report);

// Broker settings that are stored in the cluster's metadata.
void check_dynamic_setting(std::string_view key, std::string_view where, Report& report);

// `brokers` are the ids of those without tiered storage.
void report_tiered_topics(const std::vector<std::string>& topics, const std::vector<std::string>& brokers,
                          Report& report);

// The checks above, for the metadata in a node's directory.
void check_stored_settings(const image::Image& image, const config::ServerConfig& server, Report& report);

bool is_enabled(const config::ConfigMap& settings, std::string_view key);

// "a, b, c and 7 more".
std::string some_of(const std::vector<std::string>& names);

// Reports a dynamic broker setting whose value only an older release accepts.
void check_stored_broker_value(std::string_view name, std::string_view text, std::string_view where, Report& report);

// Collects the topic settings that only an older release accepts. Topics with the same setting share one finding.
class StoredTopicSettings {
 public:
  void add(const std::string& topic, const config::ConfigMap& settings);
  void report_to(Report& report) const;

 private:
  std::map<std::string, std::vector<std::string>> topics_;  // By warning.
};

}  // namespace castellan::cli::doctor
