// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Deletes remote segments: DELETE_SEGMENT_STARTED, the objects, DELETE_SEGMENT_FINISHED.
//
// The first record has the cause and the leader's log start, so both are durable before an object is removed. The
// segments of one partition go one at a time. A failure ends the partition's queue, and the next pass adds them again.
//
// A former leader's attempt may still finish, and a replica may then delete its local segment. So the attempt goes only
// after the store has confirmed the segments that replace it. A store error there postpones only that attempt.
//
// Owner: RemoteLogManager. Reactor 0.

#pragma once

#include <deque>

#include "broker/tier/services.h"

namespace castellan::tier {

class Deletions {
 public:
  explicit Deletions(Services& services);

  // It does nothing while the partition has a queue, and takes only the first few segments.
  // `kept` is the leader's history, unless all segments of the partition go.
  void add(const TopicIdPartition& id, std::vector<SegmentPtr> segments, const catalog::Headers& headers,
           const catalog::History* kept = nullptr);
  bool has_queue(const TopicIdPartition& id) const { return queues_.contains(id); }
  // For an upload of this process that has ended without COPY_SEGMENT_FINISHED.
  void add_failed_upload(SegmentPtr segment);
  // The reason for the queued deletions may no longer hold. One that has begun goes on.
  void cancel(const TopicIdPartition& id);

 private:
  struct Deletion {
    SegmentPtr segment;
    catalog::Headers headers;
    std::vector<SegmentPtr> unverified_replacements;
  };

  void delete_next(const TopicIdPartition& id);
  void verify_replacement(Deletion& deletion);
  void remove_objects(const SegmentPtr& segment, SegmentState state_before);
  void on_ended(const SegmentPtr& segment, const Result<void>& result);

  Services& services_;
  std::map<TopicIdPartition, std::deque<Deletion>> queues_;
  Slots removals_;  // A deletion that waits for the catalog has no slot.
};

}  // namespace castellan::tier
