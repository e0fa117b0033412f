// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The records of __remote_log_metadata (doc/internals/formats/remote-log-metadata.md). Pure.

#pragma once

#include <variant>

#include "remote/catalog/remote_segment.h"

namespace castellan::catalog {

inline constexpr std::string_view metadata_topic = "__remote_log_metadata";

// The partition of that topic that has the records of `partition`. `partitions` is above 0.
int32_t metadata_partition(const TopicIdPartition& partition, int32_t partitions);

// The record that puts the segment into its state: type 0 for copy_started, else type 1.
Bytes encode_event(const RemoteSegment& segment);

struct SegmentUpdate {
  TopicIdPartition partition;
  Uuid id;
  NodeId broker;
  int64_t event_timestamp = -1;
  std::optional<Bytes> custom_metadata;
  SegmentState state = SegmentState::copy_finished;
};

// std::monostate stands for a tombstone, and for the record types 2 and 3.
using Event = std::variant<std::monostate, RemoteSegment, SegmentUpdate>;

// Errors: UNSUPPORTED_VERSION for an unknown type or version, and CORRUPT_MESSAGE for a malformed record.
Result<Event> decode_event(BytesView value);
std::optional<TopicIdPartition> event_partition(const Event& event);

}  // namespace castellan::catalog
