// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Segments by offset. They may overlap, and their lengths may differ by any factor. Pure.
//
// A *run* is a sequence of neighbours in the order of the start offsets. Each begins where the one before it ends, and
// all lie in one leader epoch. Running totals give the size of any part of a run without a walk. A run grows at either
// end. A segment that fills the gap between two runs may join only the first one.

#pragma once

#include <map>
#include <set>

#include "remote/catalog/remote_segment.h"

namespace castellan::catalog {

struct RemoteSize {
  uint64_t bytes = 0;
  int64_t segments = 0;

  friend bool operator==(const RemoteSize&, const RemoteSize&) = default;
  RemoteSize operator+(const RemoteSize& other) const { return {bytes + other.bytes, segments + other.segments}; }
  RemoteSize operator-(const RemoteSize& other) const { return {bytes - other.bytes, segments - other.segments}; }
};

struct RunPart {
  int64_t end_offset = 0;
  RemoteSize size;
};

class SegmentIndex {
 public:
  using Key = std::pair<int64_t, Uuid>;  // the start offset and the id
  using Ordered = std::map<Key, SegmentPtr>;

  void insert(const SegmentPtr& segment);
  void erase(const RemoteSegment& segment);

  const Ordered& by_start() const { return by_start_; }
  // The first segment that starts at or above the offset.
  Ordered::const_iterator starting_from(int64_t offset) const { return by_start_.lower_bound({offset, {}}); }
  // The segments that have the offset, in no particular order.
  std::vector<SegmentPtr> holding(int64_t offset) const;
  // The segments that follow `segment` in its run, as far as they end at or below both `limit` and the start of the
  // next run. An empty part ends where `segment` does. The index must have `segment`.
  RunPart run_after(const RemoteSegment& segment, int64_t limit) const;

 private:
  struct Entry {
    SegmentPtr segment;
    RemoteSize total;  // It includes this segment, and may wrap around. Only differences within a run have a meaning.
  };

  RemoteSize total_at(Ordered::const_iterator at) const;
  bool continues_previous(Ordered::const_iterator at) const;
  void update_run_start(Ordered::const_iterator at);

  Ordered by_start_;
  // The key is the bit width of the segments' lengths. It bounds how far below an offset a search must begin, so one
  // long segment does not slow down the search among many short ones.
  std::map<int, std::map<Key, Entry>> by_length_;
  std::set<Key> run_starts_;
};

}  // namespace castellan::catalog
