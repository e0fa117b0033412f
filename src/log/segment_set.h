// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The segments of one log in the order of their offsets, and the offsets at which its local records start and end.
//
// Invariants, once the log is open: there is at least one segment, and the last one is the active segment. Each
// segment's offsets lie below the next one's base offset. first_offset() <= start_offset() <= end_offset().
//
// Owner: LogParts, on the log's thread. Errors are the disk's.

#pragma once

#include <atomic>
#include <map>
#include <memory>

#include "log/log_folder.h"

namespace castellan::log {

class Segment;

struct SegmentInfo {
  int64_t base_offset = 0;
  int64_t end_offset = 0;  // the base offset of the next one, or the log's end
  uint64_t size = 0;
  int64_t largest_timestamp = -1;
  bool active = false;
};

class SegmentSet {
 public:
  using Map = std::map<int64_t, std::shared_ptr<Segment>>;
  using Iterator = Map::const_iterator;

  explicit SegmentSet(LogFolder& folder) : folder_(folder) {}

  Iterator begin() const { return segments_.begin(); }
  Iterator end() const { return segments_.end(); }
  Iterator last() const { return std::prev(end()); }
  Iterator find(int64_t base_offset) const { return segments_.find(base_offset); }
  Iterator lower_bound(int64_t base_offset) const { return segments_.lower_bound(base_offset); }
  bool contains(int64_t base_offset) const { return segments_.contains(base_offset); }
  // The last segment that begins at or below `offset`, or the first one.
  Iterator holding(int64_t offset) const;
  // Then a read at `offset` gives what is left of its segment, and no append adds to it.
  bool is_in_earlier_segment(int64_t offset, int64_t end) const { return holding(offset) != holding(end); }
  bool is_sealed(Iterator segment) const { return std::next(segment) != end(); }
  int64_t end_of(Iterator segment) const { return is_sealed(segment) ? std::next(segment)->first : end_offset_; }
  Segment& active() const { return *segments_.rbegin()->second; }
  size_t count() const { return segments_.size(); }
  uint64_t bytes() const;
  std::vector<SegmentInfo> list() const;

  int64_t first_offset() const { return segments_.begin()->first; }
  int64_t active_offset() const { return segments_.rbegin()->first; }
  int64_t start_offset() const { return start_offset_; }
  int64_t end_offset() const { return end_offset_; }
  void set_start_offset(int64_t offset) { start_offset_ = offset; }
  void set_end_offset(int64_t offset) { end_offset_ = offset; }

  // A task that began before a truncation has read or synced bytes that may be gone.
  uint64_t truncations() const { return truncations_; }
  void note_truncation() {
    ++truncations_;
    is_ready_for_append_ = false;
  }

  void insert(std::shared_ptr<Segment> segment);
  // Adds an empty segment.
  Result<void> create(int64_t base_offset, WallTime now);
  // Takes a segment out of the set, and retires its files and its producer snapshot (LogFolder::retire).
  Result<void> remove(Iterator segment, PendingRemoval* removal);

  // An append reads the active segment's first batch and the ends of its indexes. After an open and after let_go they
  // are in the files only. A caller that must not wait for the disk reads them first (system/io/cached_reads.h).
  bool is_ready_for_append() const { return is_ready_for_append_; }
  void prepare_append() const;
  // The open has found sealed segments that lack an index file. A rebuild reads all headers of a segment, so the owner
  // runs it on a thread that may wait. What is left after an error or a cancellation is rebuilt on its first use.
  void note_unindexed(Iterator segment) { unindexed_.push_back(segment->second); }
  void rebuild_missing_indexes(int32_t index_interval_bytes, const std::atomic<bool>& cancelled) const;
  // Closes all files until they are needed again.
  void let_go();

 private:
  void set_limit(Iterator segment) const;

  LogFolder& folder_;
  Map segments_;
  mutable std::vector<std::weak_ptr<Segment>> unindexed_;
  int64_t start_offset_ = 0;
  int64_t end_offset_ = 0;
  uint64_t truncations_ = 0;
  mutable bool is_ready_for_append_ = false;
};

}  // namespace castellan::log
