// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Where an offset or a timestamp lies in a segment: from memory at the tail, by the indexes elsewhere.

#include "common/base/saturating.h"
#include "system/io/cached_reads.h"
#include "log/segment.h"

namespace castellan::log {

// An index that was damaged while nobody wrote it is made anew, once, before it is first used.
Result<void> Segment::sane_indexes() {
  if (indexes_checked_) return {};
  TRY(const bool offsets, offset_index_.sane(size_));
  TRY(const bool times, time_index_.sane());
  TRY(const size_t time_entries, time_index_.file().count());
  if (offsets && times && time_entries > 0) {
    indexes_checked_ = true;
    return {};
  }
  const io::WaitingReads whole;
  return rebuild_indexes(4096);
}

Result<void> Segment::rebuild_indexes(int32_t index_interval_bytes) {
  TRY(const auto log, file());
  SegmentScanner scanner = scan(*log, 0, ScanDepth::timestamps);
  auto rebuilt = [&]() -> Result<void> {
    TRY_VOID(begin_rebuild());
    // Retention goes by the last entry of the time index, so a part of that index must never pass for the whole.
    time_index_.file().hold_back();
    for (;;) {
      TRY(const auto batch, scanner.next());
      if (!batch) return seal();
      TRY_VOID(index_batch({scanner.position(), static_cast<uint32_t>(batch->size()), batch->base_offset(), batch->last_offset(), batch->max_timestamp()},
                           index_interval_bytes));
    }
  }();
  if (rebuilt) return {};
  (void)time_index_.file().truncate(0);  // empty in memory even if this fails, which asks for the next rebuild
  indexes_checked_ = largest_known_ = false;
  return unexpected(std::move(rebuilt).error());
}

Result<int64_t> Segment::read_next_offset() {
  TRY(const uint64_t position, position_before(size_));
  TRY(const auto log, file());
  SegmentScanner scanner = scan(*log, position, ScanDepth::headers);
  for (;;) {
    TRY(const auto batch, scanner.next());
    if (!batch) return scanner.bad().empty() ? scanner.next_offset() : INT64_MAX;
  }
}

Result<uint64_t> Segment::position_before(uint64_t position) {
  TRY_VOID(sane_indexes());
  return offset_index_.position_before(position);
}

Result<std::optional<BatchPlace>> Segment::find(int64_t offset, std::vector<BadBytes>& bad) {
  // At the tail, from memory: the oldest kept batch that reaches the offset, when the one before it does not.
  if (!recent_.empty()) {
    const size_t count = recent_.size();
    const size_t oldest = count < recent_kept ? 0 : recent_next_;
    const auto nth = [&](size_t i) -> const BatchPlace& { return recent_[(oldest + i) % count]; };
    if (offset > nth(count - 1).last_offset) return std::nullopt;
    if (offset >= nth(0).base_offset || nth(0).position == 0) {
      size_t low = 0, high = count - 1;
      while (low < high) {
        const size_t middle = (low + high) / 2;
        if (nth(middle).last_offset < offset) low = middle + 1;
        else high = middle;
      }
      return nth(low);
    }
  }
  BatchPlace* before = nullptr;
  for (BatchPlace& place : found_) {
    if (place.size == 0) continue;
    if (place.base_offset <= offset && offset <= place.last_offset) return place;
    if (place.last_offset + 1 == offset) before = &place;
  }
  uint64_t position = 0;
  if (before != nullptr) {
    position = before->position + before->size;
  } else {
    TRY_VOID(sane_indexes());
    TRY(const OffsetIndex::Entry start, offset_index_.find(offset));
    position = start.position;
  }
  const auto reaches_offset = [offset](const record::BatchView& batch) { return batch.last_offset() >= offset; };
  const size_t bad_before = bad.size();
  TRY(auto place, walk(position, ScanDepth::headers, bad, reaches_offset));
  // No checksum covers a base offset. Of two batches that overlap, only a third one before them shows which is wrong.
  if (position > 0 && position < size_ && (bad.size() > bad_before || !place || place->base_offset != offset)) {
    bad.resize(bad_before);
    TRY(position, position_before(position));
    TRY(position, position_before(position));
    TRY(place, walk(position, ScanDepth::headers, bad, reaches_offset));
  }
  if (place) {
    if (before == nullptr) {
      before = &found_[found_next_];
      found_next_ = (found_next_ + 1) % found_.size();
    }
    *before = *place;
  }
  return place;
}

Result<std::optional<BatchPlace>> Segment::find_timestamp(int64_t timestamp, int64_t from_offset, std::vector<BadBytes>& bad) {
  TRY_VOID(sane_indexes());
  TRY(const TimeIndex::Entry time_entry, time_index_.find(saturating_subtract(timestamp, 1)));
  TRY(const OffsetIndex::Entry start, offset_index_.find(std::max(time_entry.offset, from_offset)));
  return walk(start.position, ScanDepth::checksums, bad,
              [&](const record::BatchView& batch) { return batch.max_timestamp() >= timestamp && batch.last_offset() >= from_offset; });
}

Result<std::optional<BatchPlace>> Segment::walk(uint64_t position, ScanDepth depth, std::vector<BadBytes>& bad,
                                                const std::function<bool(const record::BatchView&)>& wanted) {
  TRY(const auto log, file());
  SegmentScanner scanner = scan(*log, position, depth);
  std::optional<BatchPlace> place;
  while (!place) {
    TRY(const auto batch, scanner.next());
    if (!batch) break;
    if (wanted(*batch))
      place = BatchPlace{scanner.position(), static_cast<uint32_t>(batch->size()), batch->base_offset(), batch->last_offset(), batch->max_timestamp()};
  }
  bad.insert(bad.end(), scanner.bad().begin(), scanner.bad().end());
  return place;
}

Result<std::optional<OffsetIndex::Entry>> Segment::index_entry_from(uint64_t position) {
  TRY_VOID(sane_indexes());
  return offset_index_.entry_from(position);
}

}  // namespace castellan::log
