// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/catalog/segment_index.h"

#include <algorithm>
#include <bit>

#include "common/base/check.h"

namespace castellan::catalog {

namespace {

int length_width(const RemoteSegment& segment) {
  return static_cast<int>(std::bit_width(static_cast<uint64_t>(segment.end_offset - segment.start_offset)));
}

RemoteSize whole_size(const RemoteSegment& segment) { return {static_cast<uint64_t>(segment.size), 1}; }

bool lies_in_one_epoch(const RemoteSegment& segment) {
  return segment.epochs.size() == 1 && segment.epochs.front().start_offset <= segment.start_offset;
}

}  // namespace

void SegmentIndex::insert(const SegmentPtr& segment) {
  const Key key{segment->start_offset, segment->id};
  const auto at = by_start_.insert_or_assign(key, segment).first;
  const auto next = std::next(at);
  RemoteSize total;
  if (continues_previous(at)) total = total_at(std::prev(at)) + whole_size(*segment);
  else if (continues_previous(next)) total = total_at(next) - whole_size(*next->second);
  by_length_[length_width(*segment)][key] = {segment, total};
  update_run_start(at);
  update_run_start(next);
}

void SegmentIndex::erase(const RemoteSegment& segment) {
  const Key key{segment.start_offset, segment.id};
  const int width = length_width(segment);
  by_start_.erase(key);
  auto& similar = by_length_[width];
  similar.erase(key);
  if (similar.empty()) by_length_.erase(width);
  run_starts_.erase(key);
  update_run_start(by_start_.upper_bound(key));
}

std::vector<SegmentPtr> SegmentIndex::holding(int64_t offset) const {
  std::vector<SegmentPtr> found;
  if (offset < 0) return found;
  for (const auto& [width, similar] : by_length_) {
    const auto longest = static_cast<int64_t>((uint64_t{1} << width) - 1);
    for (auto at = similar.lower_bound({offset - longest, {}}); at != similar.end() && at->first.first <= offset; ++at)
      if (at->second.segment->end_offset > offset) found.push_back(at->second.segment);
  }
  return found;
}

RunPart SegmentIndex::run_after(const RemoteSegment& segment, int64_t limit) const {
  const Key key{segment.start_offset, segment.id};
  if (const auto next_run = run_starts_.upper_bound(key); next_run != run_starts_.end())
    limit = std::min(limit, next_run->first);
  if (limit <= segment.end_offset) return {segment.end_offset};
  const auto first = by_start_.find(key);
  CHECK(first != by_start_.end(), "segment {} is not in the index", segment.id);
  auto last = std::prev(starting_from(limit));
  if (last->second->end_offset > limit) --last;
  return {last->second->end_offset, total_at(last) - total_at(first)};
}

RemoteSize SegmentIndex::total_at(Ordered::const_iterator at) const {
  return by_length_.at(length_width(*at->second)).at(at->first).total;
}

bool SegmentIndex::continues_previous(Ordered::const_iterator at) const {
  if (at == by_start_.begin() || at == by_start_.end()) return false;
  const RemoteSegment& previous = *std::prev(at)->second;
  const RemoteSegment& segment = *at->second;
  return previous.end_offset == segment.start_offset && lies_in_one_epoch(previous) && lies_in_one_epoch(segment) &&
         previous.epochs.front().epoch == segment.epochs.front().epoch;
}

// A total that does not fit begins a new run, so no change has to rewrite the totals of other segments.
void SegmentIndex::update_run_start(Ordered::const_iterator at) {
  if (at == by_start_.end()) return;
  const bool joins = continues_previous(at) && total_at(at) == total_at(std::prev(at)) + whole_size(*at->second);
  if (joins) run_starts_.erase(at->first);
  else run_starts_.insert(at->first);
}

}  // namespace castellan::catalog
