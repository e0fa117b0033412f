// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/catalog/segment_index.h"

#include <bit>

namespace castellan::catalog {

namespace {

int length_width(const RemoteSegment& segment) {
  return static_cast<int>(std::bit_width(static_cast<uint64_t>(segment.end_offset - segment.start_offset)));
}

}  // namespace

void SegmentIndex::insert(const SegmentPtr& segment) {
  const Key key{segment->start_offset, segment->id};
  by_start_[key] = segment;
  by_length_[length_width(*segment)][key] = segment;
}

void SegmentIndex::erase(const RemoteSegment& segment) {
  const Key key{segment.start_offset, segment.id};
  const int width = length_width(segment);
  by_start_.erase(key);
  Ordered& similar = by_length_[width];
  similar.erase(key);
  if (similar.empty()) by_length_.erase(width);
}

std::vector<SegmentPtr> SegmentIndex::holding(int64_t offset) const {
  std::vector<SegmentPtr> found;
  if (offset < 0) return found;
  for (const auto& [width, similar] : by_length_) {
    const auto longest = static_cast<int64_t>((uint64_t{1} << width) - 1);
    for (auto at = similar.lower_bound({offset - longest, {}}); at != similar.end() && at->first.first <= offset; ++at)
      if (at->second->end_offset > offset) found.push_back(at->second);
  }
  return found;
}

}  // namespace castellan::catalog
