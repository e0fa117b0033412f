// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The remote segments of a cluster, as the records of __remote_log_metadata describe them. Pure.
//
//   copy_started --> copy_finished --> delete_started --> delete_finished
//        |                                   ^
//        +-----------------------------------+
//
// A record may also repeat a segment's state. Every other record is dropped, as in Apache Kafka. Segments overlap,
// because replicas roll at different offsets. The catalog keeps them all, and each lookup chooses by the caller's
// History. Among equal choices it takes the one that finished last.
//
// A broker needs the segments of its own replicas only. Of any other partition it keeps a *summary*, which takes eight
// bytes per segment. The lookups of a summary find nothing.
//
// Threads: const functions may run in parallel. The owner excludes them during apply().

#pragma once

#include <functional>
#include <map>

#include "remote/catalog/events.h"
#include "remote/catalog/headers.h"
#include "remote/catalog/history.h"
#include "remote/catalog/segment_index.h"

namespace castellan::catalog {

struct Readable {
  SegmentPtr segment;
  int64_t end_offset = 0;  // The segment stops agreeing here.
};

// A lookup by offset takes O(log n + overlap).
class PartitionCatalog {
 public:
  // Each returns false if it has dropped the record.
  bool add(RemoteSegment segment);
  bool update(const SegmentUpdate& update, const Headers& headers = {});
  // Returns whether the headers say anything new. They count even if their record is dropped.
  bool note(const Headers& headers);
  void summarize();

  // --- These also describe a summary.
  bool is_summary() const { return summary_.has_value(); }
  // The number of segments that are not delete_finished.
  size_t count() const { return summary_ ? summary_->id_hashes.size() : size(); }
  // The segment that finished last. It is null once its deletion has begun.
  const SegmentPtr& newest_finished() const { return newest_finished_; }
  // The highest log start that is recorded in each leader epoch.
  const std::map<int32_t, int64_t>& log_starts() const { return log_starts_; }
  bool is_topic_deleted() const { return is_topic_deleted_; }

  // These four know the segments that are not delete_finished. The order is that of the start offsets.
  bool empty() const { return by_id_.empty(); }
  size_t size() const { return by_id_.size(); }
  std::vector<SegmentPtr> all() const;
  SegmentPtr find(const Uuid& id) const;

  // The copy_finished segment that has `offset` in this history and agrees furthest. It may agree only in part.
  std::optional<Readable> holding(const History& history, int64_t offset) const;
  // The segment with the first readable offset at or above `offset`: the higher of `offset` and the segment's start.
  std::optional<Readable> next_from(const History& history, int64_t offset) const;
  // Valid segments that cover the offsets from `from` on without a gap, until they reach `until` or can go no further.
  std::vector<SegmentPtr> covering(const History& history, int64_t from, int64_t until,
                                   size_t max_segments = SIZE_MAX) const;
  // Visits the fewest valid segments that have all validly uploaded offsets from `from` on, in order and across gaps,
  // until `visit` returns false.
  void visit_chain(const History& history, int64_t from, const std::function<bool(const SegmentPtr&)>& visit) const;
  // It returns the first segment of that chain, or null.
  SegmentPtr first_valid_from(const History& history, int64_t from) const;
  // The highest end of a valid segment, or -1 if none ends above the log start.
  int64_t uploaded_end(const History& history) const;
  // The offset up to which this history's copy_finished segments were deleted, other than as duplicates, or -1.
  int64_t deleted_end(const History& history) const;

  // --- These three take a few lookups for each run (segment_index.h), however long it is.
  // Valid segments have all offsets from the log start to this one.
  int64_t covered_end(const History& history) const;
  // The number of offsets from the log start to `until` that no segment can serve.
  int64_t missing_offsets(const History& history, int64_t until) const;
  // Visits the chain from the log start on. Each call stands for one segment and the part of its run that follows it.
  void visit_runs(const History& history, const std::function<void(const RemoteSegment&, const RunPart&)>& visit) const;

  // For a replica without a history: the copy_finished segments that have `offset`, in the order of their ends.
  std::vector<SegmentPtr> finished_holding(int64_t offset) const;
  // Whether a copy_finished segment of any history has an offset in [from, until).
  bool has_finished_between(int64_t from, int64_t until) const;

  const SegmentIndex::Ordered& finished() const { return finished_.by_start(); }
  // The segments in copy_started and delete_started.
  const SegmentIndex::Ordered& unfinished() const { return unfinished_; }

 private:
  static constexpr size_t remembered_deletions = 32;
  struct Summary {
    std::vector<uint64_t> id_hashes;  // sorted
    SegmentPtr last_started;
  };

  bool update_summary(Summary& summary, const SegmentUpdate& update);
  void remember_deletion(const Uuid& id);
  void insert(RemoteSegment segment);
  void erase(const RemoteSegment& segment);
  void note_deletion(const RemoteSegment& segment);

  std::map<Uuid, SegmentPtr> by_id_;
  SegmentIndex finished_;
  SegmentIndex::Ordered unfinished_;
  std::map<int32_t, int64_t> deleted_ends_;  // by leader epoch
  std::vector<Uuid> last_deleted_;           // A producer's late retry must not bring these back.
  std::map<int32_t, int64_t> log_starts_;
  SegmentPtr newest_finished_;
  std::optional<Summary> summary_;
  bool is_topic_deleted_ = false;
};

class Catalog {
 public:
  // It is asked at a partition's first record. Without it, no partition begins as a summary.
  std::function<bool(const TopicIdPartition&)> needs_segments;

  // Returns the partition that has changed, or nothing if the record was skipped or dropped. The errors are those of
  // decode_event, and leave the catalog unchanged.
  Result<std::optional<TopicIdPartition>> apply(BytesView value, const Headers& headers = {});
  std::optional<TopicIdPartition> apply_event(Event event, const Headers& headers);
  void summarize(const TopicIdPartition& partition) { partitions_.at(partition).summarize(); }
  // The partition is empty and no summary afterwards. The caller applies all its records again.
  void reset(const TopicIdPartition& partition) { partitions_[partition] = {}; }
  // For partitions whose records the topic has lost.
  void forget_if(const std::function<bool(const TopicIdPartition&)>& is_lost);

  // An unknown partition has an empty catalog.
  const PartitionCatalog& of(const TopicIdPartition& partition) const;
  // It includes partitions whose segments are all deleted.
  const std::map<TopicIdPartition, PartitionCatalog>& partitions() const { return partitions_; }

 private:
  std::map<TopicIdPartition, PartitionCatalog> partitions_;
};

}  // namespace castellan::catalog
