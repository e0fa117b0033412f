// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/segment_set.h"

#include "log/segment.h"

namespace castellan::log {

SegmentSet::Iterator SegmentSet::holding(int64_t offset) const {
  const auto after = segments_.upper_bound(offset);
  return after == begin() ? after : std::prev(after);
}

uint64_t SegmentSet::bytes() const {
  uint64_t total = 0;
  for (const auto& [base, segment] : segments_) total += segment->size();
  return total;
}

std::vector<SegmentInfo> SegmentSet::list() const {
  std::vector<SegmentInfo> result;
  result.reserve(count());
  for (auto at = begin(); at != end(); ++at)
    result.push_back({at->first, end_of(at), at->second->size(), at->second->largest_timestamp(), !is_sealed(at)});
  return result;
}

void SegmentSet::set_limit(Iterator segment) const {
  segment->second->set_limit_offset(is_sealed(segment) ? end_of(segment) : INT64_MAX);
}

void SegmentSet::insert(std::shared_ptr<Segment> segment) {
  const int64_t base_offset = segment->base_offset();
  const Iterator at = segments_.insert_or_assign(base_offset, std::move(segment)).first;
  set_limit(at);
  if (at != begin()) set_limit(std::prev(at));
}

Result<void> SegmentSet::create(int64_t base_offset, WallTime now) {
  TRY(auto segment, Segment::open(folder_.files(), folder_.directory(), base_offset, true, now.milliseconds));
  if (segment->size() > 0) TRY_VOID(segment->truncate(0, base_offset));
  insert(std::move(segment));
  folder_.note_changed_names();
  return {};
}

Result<void> SegmentSet::remove(Iterator segment, PendingRemoval* removal) {
  const std::shared_ptr<Segment> removed = segment->second;
  if (const Iterator next = segments_.erase(segment); next != begin()) set_limit(std::prev(next));
  folder_.note_changed_names();
  // The snapshot goes first. After a compaction it may hold an open transaction whose marker the cleaner has removed.
  TRY_VOID(folder_.retire(removed->path_of(snapshot_suffix), removal));
  for (const std::string& file : removed->existing_paths()) TRY_VOID(folder_.retire(file, removal));
  return {};
}

void SegmentSet::prepare_append() const {
  Segment& segment = active();
  const auto read = [&]() -> Result<void> {
    TRY_VOID(segment.first_timestamp());
    TRY_VOID(segment.indexes_full(INT32_MAX));
    TRY_VOID(segment.time_index().last());
    // An open file takes memory, and most appends use neither of these.
    segment.offset_index().file().close();
    segment.time_index().file().close();
    TRY_VOID(segment.aborted());  // A roll and a marker need them.
    return {};
  }();
  // Any other error is the next append's.
  is_ready_for_append_ = read || read.error().code != ErrorCode::OPERATION_NOT_ATTEMPTED;
}

void SegmentSet::rebuild_missing_indexes(int32_t index_interval_bytes, const std::atomic<bool>& cancelled) const {
  for (const auto& unindexed : std::exchange(unindexed_, {})) {
    const auto segment = unindexed.lock();
    if (!segment || cancelled) continue;
    const auto rebuilt = segment->rebuild_indexes(index_interval_bytes);
    folder_.notice(Notice::Level::warning, fmt::format("an index of {} was missing: {}", segment->path(),
                                                       rebuilt ? "it is rebuilt" : rebuilt.error().message));
    segment->let_go();
  }
}

void SegmentSet::let_go() {
  is_ready_for_append_ = false;
  for (const auto& [base, segment] : segments_) segment->let_go();
}

}  // namespace castellan::log
