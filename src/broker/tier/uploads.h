// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Uploads the sealed segments of the partitions that this broker leads, one at a time for each partition:
//
//   read the producer snapshot -> COPY_SEGMENT_STARTED -> write and check the objects -> COPY_SEGMENT_FINISHED
//
// Each attempt has a new segment id. An attempt that fails before the last step is deleted. The last step is repeated
// until its outcome is known, because a replica may delete its local copy as soon as that record is committed.
//
// Owner: RemoteLogManager. Reactor 0.

#pragma once

#include "broker/tier/deletions.h"
#include "common/base/byte_rate.h"

namespace castellan::tier {

class Uploads {
 public:
  // Returns the partition if this broker may upload its segments now, or null.
  using Uploader = std::function<Partition*(const TopicIdPartition&)>;

  Uploads(Services& services, Deletions& deletions, Uploader uploader);

  // Begins the partition's next upload if one is due, or queues the partition for a free slot.
  // Segments that begin at or below `overdue_from` are uploaded whatever the copy lag is.
  void start(Partition& partition, int64_t overdue_from);
  // An upload that has not reached its last step ends soon.
  void cancel(const TopicIdPartition& id);
  std::optional<Uuid> running(const TopicIdPartition& id) const;

 private:
  struct Upload {
    catalog::RemoteSegment segment;
    store::LogId log;
    objects::SegmentSource source;
    std::shared_ptr<std::atomic<bool>> cancelled = std::make_shared<std::atomic<bool>>(false);
  };
  using UploadPtr = std::shared_ptr<Upload>;
  struct Leader {
    int64_t overdue_from = -1;
    int failures = 0;  // in a row
    MonotonicTime retry_at{INT64_MIN};
    std::optional<Uuid> failed_attempt;  // the last one
    bool is_waiting = false;
  };

  void start_waiting();
  void begin(Partition& partition);
  // False if no segment is due.
  Result<bool> describe(Partition& partition, Upload& upload);
  Result<bool> has_lagged_enough(Partition& partition, log::SegmentSet::Iterator segment);
  void publish_start(const UploadPtr& upload, Result<log::SnapshotTask::Snapshot> snapshot);
  void write_objects(const UploadPtr& upload);
  void publish_finish(const UploadPtr& upload);
  void repeat_overlapping(const Upload& upload);
  void fail_upload(const UploadPtr& upload, const Error& error);
  void end(const Upload& upload);
  Duration backoff(int failures);

  Services& services_;
  Deletions& deletions_;
  Uploader uploader_;
  ByteRate rate_;
  std::map<TopicIdPartition, UploadPtr> running_;
  std::map<TopicIdPartition, Leader> leaders_;
  std::deque<TopicIdPartition> waiting_;
  bool awaits_quota_ = false;
};

}  // namespace castellan::tier
