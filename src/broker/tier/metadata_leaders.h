// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the reader and the writer of __remote_log_metadata share: the topic's partitions and leaders as the metadata
// image has them, and the handling of failed requests. Owner: MetadataTopic. Reactor 0.

#pragma once

#include <functional>
#include <vector>

#include "common/base/complaints.h"
#include "common/base/topic_partition.h"

namespace castellan::store {
struct Context;
}

namespace castellan::tier {

struct MetadataLeader {
  NodeId id = no_node;
  int32_t epoch = -1;

  friend bool operator==(const MetadataLeader&, const MetadataLeader&) = default;
};

// The requests of one kind to one broker. A request that waits for its backoff counts as in flight.
struct MetadataRequests {
  int in_flight = 0;
  int failures = 0;  // in a row
};

class MetadataLeaders {
 public:
  // A topic with another id or partition count is another topic.
  enum class Change : uint8_t { none, leaders, topic };

  explicit MetadataLeaders(store::Context& context) : context_(context) {}

  void start() { is_running_ = true; }
  void stop() { is_running_ = false; }
  bool is_running() const { return is_running_; }
  Change update();

  // It is 0 while the topic does not exist.
  int32_t count() const { return static_cast<int32_t>(leaders_.size()); }
  const MetadataLeader& of(int32_t index) const { return leaders_[static_cast<size_t>(index)]; }
  int32_t index_of(const TopicIdPartition& partition) const;
  TopicId topic_id() const { return topic_id_; }
  // It rises with each new topic, so that a response about an earlier one can be ignored.
  uint64_t generation() const { return generation_; }

  // How long a leader may hold a request before it responds.
  int32_t max_wait_ms() const;
  // Ends a request, after a backoff if it has failed, and then calls `next`. A failure that is not retriable, or
  // that lasts, is logged as one of `action`.
  void finish(MetadataRequests& requests, std::string_view action, NodeId broker, const Result<void>& result,
              std::function<void()> next);
  // Logs each line at most once a minute.
  void complain(std::string line);

 private:
  store::Context& context_;
  bool is_running_ = false;
  TopicId topic_id_;
  uint64_t generation_ = 0;
  std::vector<MetadataLeader> leaders_;
  Repeats repeats_;
};

// The error of one partition in a response.
Error metadata_error(int16_t error_code);

}  // namespace castellan::tier
