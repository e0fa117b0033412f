// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One upload of a log segment, as __remote_log_metadata describes it: Apache Kafka's RemoteLogSegmentMetadata. Values.

#pragma once

#include <memory>

#include "common/base/topic_partition.h"
#include "log/leader_epochs.h"

namespace castellan::catalog {

enum class SegmentState : int8_t { copy_started = 0, copy_finished = 1, delete_started = 2, delete_finished = 3 };

struct RemoteSegment {
  std::string topic;
  TopicIdPartition partition;
  Uuid id;  // Each attempt to upload has a new one.
  int64_t start_offset = 0;
  int64_t end_offset = 0;  // It is exclusive. The record's EndOffset is one less.
  NodeId broker;           // It wrote the last record.
  int64_t max_timestamp = -1;
  int64_t event_timestamp = -1;
  // They are in rising order. The first one begins at start_offset, or at the log start offset if that was higher.
  std::vector<log::EpochEntry> epochs;
  int32_t size = 0;  // of the log file, before compression
  std::optional<Bytes> custom_metadata;
  SegmentState state = SegmentState::copy_started;
  bool has_no_transaction_index = false;  // False also means that the writer did not say.

  friend bool operator==(const RemoteSegment&, const RemoteSegment&) = default;
};

// A segment that others can see is never changed, so any thread may keep one.
using SegmentPtr = std::shared_ptr<const RemoteSegment>;

}  // namespace castellan::catalog
