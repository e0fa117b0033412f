// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Deletes remote segments: DELETE_SEGMENT_STARTED, the objects, DELETE_SEGMENT_FINISHED.
//
// The segments of one partition go one at a time, in the order of their offsets. A leader that takes over in between
// therefore finds no gap. A failure ends the partition's queue, and the next pass adds the segments again.
//
// Owner: RemoteLogManager. Reactor 0.

#pragma once

#include <deque>

#include "broker/tier/services.h"

namespace castellan::tier {

class Deletions {
 public:
  explicit Deletions(Services& services) : services_(services) {}

  // It does nothing while the partition has a queue, and takes only the first few segments.
  void add(const TopicIdPartition& id, std::vector<SegmentPtr> segments);
  bool has_queue(const TopicIdPartition& id) const { return queues_.contains(id); }
  // For an upload of this process that has ended without COPY_SEGMENT_FINISHED.
  void add_failed_upload(SegmentPtr segment);
  // The reason for the queued deletions may no longer hold. One that has begun goes on.
  void cancel(const TopicIdPartition& id);

 private:
  void start_queues();
  void delete_next(const TopicIdPartition& id);
  void remove_objects(const SegmentPtr& segment);
  void on_ended(const SegmentPtr& segment, const Result<void>& result);

  Services& services_;
  std::map<TopicIdPartition, std::deque<SegmentPtr>> queues_;
  std::deque<TopicIdPartition> waiting_;  // These queues have not begun. All others are running.
};

}  // namespace castellan::tier
