// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/service/group_settings.h"

#include <algorithm>

#include "common/base/upper_case.h"
#include "common/logging/logger.h"

namespace castellan::coordinator {

namespace {

// The broker's value is under the group's key with "group." in front.
void read_setting(const config::Values& values, group::Setting& setting, config::IntegerKey least = {},
                  config::IntegerKey most = {}) {
  setting.value = values.integer(config::IntegerKey::named(fmt::format("group.{}", setting.key)));
  if (!least.empty()) setting.least = values.integer(least);
  if (!most.empty()) setting.most = values.integer(most);
}

// Those of `built_in` that the setting names, by name or by the class of Apache Kafka; at least one.
std::vector<std::string> assignors_in(const config::Values& values, config::ListKey key,
                                      const std::vector<std::string>& built_in) {
  std::vector<std::string> names;
  for (const std::string& given : values.list(key)) {
    const auto known = std::ranges::find_if(built_in, [&](const std::string& name) {
      return given == name ||
             (given.starts_with("org.apache.kafka.") && upper_case(given).contains("." + upper_case(name)));
    });
    if (known != built_in.end()) names.push_back(*known);
    else logging::server.warn("{}: {} is ignored, because Java classes cannot be loaded", key, given);
  }
  return names.empty() ? built_in : names;
}

bool is_offered(const config::Values& values, std::string_view protocol) {
  return std::ranges::any_of(values.list("group.coordinator.rebalance.protocols"),
                             [&](const std::string& name) { return upper_case(name) == protocol; });
}

void read_consumer_settings(const config::Values& values, group::Configuration& to) {
  read_setting(values, to.consumer.session_timeout_ms, "group.consumer.min.session.timeout.ms",
               "group.consumer.max.session.timeout.ms");
  read_setting(values, to.consumer.heartbeat_interval_ms, "group.consumer.min.heartbeat.interval.ms",
               "group.consumer.max.heartbeat.interval.ms");
  read_setting(values, to.consumer.assignment_interval_ms, "group.consumer.min.assignment.interval.ms",
               "group.consumer.max.assignment.interval.ms");
  to.consumer.size_max = values.integer("group.consumer.max.size");
  to.consumer.offered = is_offered(values, "CONSUMER");
  to.assignors = assignors_in(values, "group.consumer.assignors", to.assignors);
  const std::string policy = upper_case(values.text("group.consumer.migration.policy"));
  to.may_upgrade = policy == "BIDIRECTIONAL" || policy == "UPGRADE";
  to.may_downgrade = policy == "BIDIRECTIONAL" || policy == "DOWNGRADE";
}

void read_share_settings(const config::Values& values, group::Configuration& to) {
  read_setting(values, to.share.session_timeout_ms, "group.share.min.session.timeout.ms",
               "group.share.max.session.timeout.ms");
  read_setting(values, to.share.heartbeat_interval_ms, "group.share.min.heartbeat.interval.ms",
               "group.share.max.heartbeat.interval.ms");
  read_setting(values, to.share.assignment_interval_ms, "group.share.min.assignment.interval.ms",
               "group.share.max.assignment.interval.ms");
  to.share.size_max = values.integer("group.share.max.size");
  assignors_in(values, "group.share.assignors", {"simple"});
}

void read_streams_settings(const config::Values& values, group::Configuration& to) {
  read_setting(values, to.streams.session_timeout_ms, "group.streams.min.session.timeout.ms",
               "group.streams.max.session.timeout.ms");
  read_setting(values, to.streams.heartbeat_interval_ms, "group.streams.min.heartbeat.interval.ms",
               "group.streams.max.heartbeat.interval.ms");
  read_setting(values, to.streams.assignment_interval_ms, "group.streams.min.assignment.interval.ms",
               "group.streams.max.assignment.interval.ms");
  to.streams.size_max = values.integer("group.streams.max.size");
  to.streams.offered = is_offered(values, "STREAMS");
  assignors_in(values, "group.streams.assignors", {"sticky"});
  read_setting(values, to.streams_initial_delay_ms);
  read_setting(values, to.standby_replicas, {}, "group.streams.max.standby.replicas");
  read_setting(values, to.task_offset_interval_ms, "group.streams.min.task.offset.interval.ms");
  read_setting(values, to.acceptable_recovery_lag);
  for (const std::string& tag : values.list("group.streams.rack.aware.assignment.tags"))
    to.rack_aware_tags += tag + ",";
}

}  // namespace

group::Configuration group_settings(const config::Values& values) {
  const auto milliseconds = [&](config::IntegerKey key) { return std::chrono::milliseconds(values.integer(key)); };
  group::Configuration configuration;
  configuration.session_timeout_min = milliseconds("group.min.session.timeout.ms");
  configuration.session_timeout_max = milliseconds("group.max.session.timeout.ms");
  configuration.initial_rebalance_delay = milliseconds("group.initial.rebalance.delay.ms");
  configuration.group_size_max = static_cast<int32_t>(values.integer("group.max.size"));
  configuration.metadata_size_max = static_cast<int32_t>(values.integer("offset.metadata.max.bytes"));
  configuration.offsets_retention = std::chrono::minutes(values.integer("offsets.retention.minutes"));
  configuration.retention_check_interval = milliseconds("offsets.retention.check.interval.ms");
  configuration.commit_timeout = milliseconds("offsets.commit.timeout.ms");
  read_consumer_settings(values, configuration);
  read_share_settings(values, configuration);
  read_streams_settings(values, configuration);
  return configuration;
}

}  // namespace castellan::coordinator
