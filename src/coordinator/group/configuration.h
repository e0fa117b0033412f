// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The settings of the group coordinator, with Kafka's defaults. Copied in by the broker; a changed setting is a new copy.

#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "common/config/typed_key.h"

namespace castellan::group {

enum class GroupType : uint8_t { CLASSIC, CONSUMER, SHARE, STREAMS };

// A number that a group may set for itself under `key`, within the broker's limits.
struct Setting {
  config::GroupKey<int64_t> key;
  int64_t value = 0;
  int64_t least = 0;
  int64_t most = INT64_MAX;
};

struct ProtocolSettings {
  Setting session_timeout_ms;
  Setting heartbeat_interval_ms;
  Setting assignment_interval_ms;
  int64_t size_max = INT32_MAX;
  bool offered = true;  // group.coordinator.rebalance.protocols
};

struct Configuration {
  std::chrono::milliseconds session_timeout_min{6'000};           // group.min.session.timeout.ms
  std::chrono::milliseconds session_timeout_max{1'800'000};       // group.max.session.timeout.ms
  std::chrono::milliseconds initial_rebalance_delay{3'000};       // group.initial.rebalance.delay.ms
  std::chrono::milliseconds new_member_join_timeout{300'000};     // not configurable in Kafka either
  int32_t group_size_max = INT32_MAX;                             // group.max.size
  int32_t metadata_size_max = 4'096;                              // offset.metadata.max.bytes, in UTF-16 units as Kafka counts
  std::chrono::milliseconds offsets_retention{10'080 * 60'000ll}; // offsets.retention.minutes
  std::chrono::milliseconds retention_check_interval{600'000};    // offsets.retention.check.interval.ms
  std::chrono::milliseconds commit_timeout{5'000};                // offsets.commit.timeout.ms
  int32_t offsets_partitions = 50;                                // offsets.topic.num.partitions
  size_t batch_size_max = 1'048'588;                              // max.message.bytes of __consumer_offsets

  ProtocolSettings consumer{{"consumer.session.timeout.ms", 45'000}, {"consumer.heartbeat.interval.ms", 5'000}, {"consumer.assignment.interval.ms", 1'000}};
  std::vector<std::string> assignors{"uniform", "range"};  // group.consumer.assignors; not empty
  bool may_upgrade = true;                                 // group.consumer.migration.policy
  bool may_downgrade = true;

  ProtocolSettings share{{"share.session.timeout.ms", 45'000}, {"share.heartbeat.interval.ms", 5'000}, {"share.assignment.interval.ms", 1'000}, 200};

  ProtocolSettings streams{{"streams.session.timeout.ms", 45'000}, {"streams.heartbeat.interval.ms", 5'000}, {"streams.assignment.interval.ms", 1'000}};
  Setting streams_initial_delay_ms{"streams.initial.rebalance.delay.ms", 3'000};
  Setting standby_replicas{"streams.num.standby.replicas", 0};
  Setting task_offset_interval_ms{"streams.task.offset.interval.ms", 60'000};
  Setting acceptable_recovery_lag{"streams.acceptable.recovery.lag", 10'000};
  std::string rack_aware_tags;  // group.streams.rack.aware.assignment.tags, with commas

  const ProtocolSettings& of(GroupType type) const { return type == GroupType::CONSUMER ? consumer : type == GroupType::SHARE ? share : streams; }
};

}  // namespace castellan::group
