// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The sizes and write rates of a broker's replicas, for the balancer (doc/internals/protocols/balancing.md).
//
// The controller asks in a tagged field of BrokerHeartbeatResponse, and the broker reports in one of the request.
// Apache Kafka ignores both. Values; any thread.

#pragma once

#include <optional>
#include <span>
#include <vector>

#include "common/base/result.h"
#include "common/base/topic_partition.h"
#include "protocol/wire/message.h"

namespace castellan::wire {

// This number is on the wire, in both messages. It follows log_reports_tag.
inline constexpr uint32_t load_tag = 17229;

struct LoadRequest {
  int32_t interval_ms = 0;
  bool wants_listing = false;  // The controller needs all replicas, not only those that have changed.
  int8_t disk_limit_percent = 100;

  friend bool operator==(const LoadRequest&, const LoadRequest&) = default;
};

struct ReplicaLoad {
  TopicIdPartition partition;
  int64_t bytes = 0;
  int64_t bytes_per_second = -1;  // -1: not measured yet
  bool has_failed = false;        // A reassignment adds it, and it is offline or its disk is nearly full.

  friend bool operator==(const ReplicaLoad&, const ReplicaLoad&) = default;
};

// A listing of all replicas may take several reports.
struct LoadReport {
  bool begins_listing = false;
  bool ends_listing = false;
  int64_t used_bytes = 0;   // by all replicas
  int64_t free_bytes = -1;  // for more replicas; -1: unknown
  std::vector<ReplicaLoad> replicas;

  friend bool operator==(const LoadReport&, const LoadReport&) = default;
};

RawTaggedField encode_load_request(const LoadRequest& request);
// Returns nothing if the field is absent or malformed.
std::optional<LoadRequest> decode_load_request(std::span<const RawTaggedField> fields);

RawTaggedField encode_load_report(const LoadReport& report);
// Returns nothing if the field is absent, and INVALID_REQUEST if it is malformed.
Result<std::optional<LoadReport>> decode_load_report(std::span<const RawTaggedField> fields);

}  // namespace castellan::wire
