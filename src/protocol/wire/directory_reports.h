// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What Castellan's brokers tell the balancer about each log directory (doc/internals/protocols/balancing.md).
// It travels in tagged fields, which Apache Kafka ignores. Values; any thread.

#pragma once

#include <map>
#include <optional>
#include <span>
#include <vector>

#include "common/base/topic_partition.h"
#include "protocol/wire/message.h"

namespace castellan::wire {

// These numbers are on the wire. The first is in BrokerHeartbeatRequest, beside a load report.
inline constexpr uint32_t directory_loads_tag = 17236;
// In DescribeLogDirsRequest it asks for the details, and holds the path whose folders are wanted, or no bytes.
// In the response, each online directory has it.
inline constexpr uint32_t directory_details_tag = 17237;
// In a directory of DescribeLogDirsResponse whose disk is too slow for its load. It holds the mean time as a text.
inline constexpr uint32_t slow_syncs_tag = 17242;

struct DirectoryLoad {
  bool accepts_replicas = true;
  int64_t total_bytes = 0;  // 0: unknown
  int64_t free_bytes = 0;
  int64_t reserved_bytes = 0;
  int64_t deleted_bytes = 0;
  int64_t replica_bytes = 0;
  std::map<TopicIdPartition, int64_t> copies;  // the sizes of the replicas that reassignments add

  friend bool operator==(const DirectoryLoad&, const DirectoryLoad&) = default;
};

struct DirectoryDetails {
  int64_t deleted_bytes = 0;
  std::vector<std::string> folders;  // of partitions, strays and the metadata log, without the deleted ones

  friend bool operator==(const DirectoryDetails&, const DirectoryDetails&) = default;
};

RawTaggedField encode_directory_loads(std::span<const DirectoryLoad> loads);
RawTaggedField encode_directory_details(const DirectoryDetails& details);
// These return nothing if the field is absent or malformed.
std::optional<std::vector<DirectoryLoad>> decode_directory_loads(std::span<const RawTaggedField> fields);
std::optional<DirectoryDetails> decode_directory_details(std::span<const RawTaggedField> fields);

}  // namespace castellan::wire
