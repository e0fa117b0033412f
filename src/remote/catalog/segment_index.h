// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Segments by offset. They may overlap, and their lengths may differ by any factor. Pure.

#pragma once

#include <map>

#include "remote/catalog/remote_segment.h"

namespace castellan::catalog {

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

 private:
  Ordered by_start_;
  // The key is the bit width of the segments' lengths. It bounds how far below an offset a search must begin, so one
  // long segment does not slow down the search among many short ones.
  std::map<int, Ordered> by_length_;
};

}  // namespace castellan::catalog
