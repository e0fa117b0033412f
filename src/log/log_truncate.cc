// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What leaves a log at its end: truncation to an offset, and starting again at another one.

#include "common/base/check.h"
#include "common/base/planted_fault.h"
#include "log/log.h"
#include "log/recovery/producer_replay.h"
#include "log/segment.h"
#include "log/start_mark.h"
#include "log/truncation.h"

namespace castellan::log {

namespace {

constexpr uint64_t max_fast_replay_bytes = 32 << 20;

// The next batches get the positions of the truncated bytes, so no range may go on naming them. If the metadata log starts
// inside a range, that range stays without bytes, so that the log replaces the segment that lacks those offsets.
void forget_truncated_bytes(Integrity& integrity, const Segment& segment, int64_t end_offset, bool is_partition) {
  const auto is_truncated = [&](const DamagedRange& range) {
    return range.file == segment.path() && range.length > 0 && range.position + range.length > segment.size();
  };
  const auto first = std::ranges::find_if(integrity.damaged_ranges(), is_truncated);
  if (first == integrity.damaged_ranges().end()) return;
  DamagedRange rest = *first;
  integrity.drop_if(is_truncated);
  rest.position = std::min(rest.position, segment.size());
  rest.length = segment.size() - rest.position;
  rest.end_offset = std::min(rest.end_offset, end_offset);
  if (rest.length > 0 || !is_partition) integrity.add_known(std::move(rest));
}

}  // namespace

Keep Log::what_to_keep_from(int64_t offset) const {
  if (!parts_.config.is_partition || planted(Fault::truncated_records_not_kept)) return Keep::nothing;
  if (offset < std::max(high_watermark(), maybe_committed_end())) return Keep::until_removed;
  return offset < parts_.inherited_end ? Keep::for_some_days : Keep::nothing;
}

void Log::take_commit_state(const Log& original) {
  set_high_watermark(original.high_watermark());
  parts_.inherited_end = std::min(original.parts_.inherited_end, log_end_offset());
}

Result<bool> Log::truncate_to(int64_t offset, WallTime now) {
  TRY_VOID(parts_.usable());
  CHECK(offset >= 0, "{}: cannot truncate to {}", folder().directory(), offset);
  if (offset >= log_end_offset()) return false;
  const Keep keep = what_to_keep_from(offset);
  for (const DamagedRange& range : integrity().damaged_ranges())
    if (range.is_gap() && range.first_offset < offset && offset < range.end_offset) offset = std::max(range.first_offset, std::min(offset, segments().start_offset()));
  TRY_VOID(cleaner_.finish_pending_swap());
  if (offset >= segments().start_offset()) {
    TRY_VOID(parts_.or_fail(truncate_files(offset, keep, now)));
    return true;
  }
  if (keep != Keep::nothing) TRY_VOID(parts_.or_fail(truncate_files(segments().start_offset(), keep, now)));
  // No producer snapshot is left for an offset in the remote tier, so the replica starts from that tier again.
  TRY_VOID(truncate_fully_and_start_at(std::min(offset, log_start_offset())));
  return true;
}

Result<void> Log::truncate_files(int64_t offset, Keep keep, WallTime now) {
  parts_.segments.note_truncation();
  parts_.is_unchanged_since_clean_stop = false;
  parts_.recovery_point = std::min(parts_.recovery_point, offset);
  Truncation cut{.segment = parts_.segments.holding(offset), .offset = offset, .keep = keep, .now = now};
  Segment& segment = *cut.segment->second;
  const bool removes_segments = parts_.segments.is_sealed(cut.segment);
  TRY_VOID(remove_later_segments(parts_, cut));
  std::vector<BadBytes> bad;
  TRY(const auto place, segment.find(offset, bad));
  cut.position = place ? place->position : segment.size();
  // A batch goes whole, and the log ends where it began: what its first records held is to be written again.
  if (place) cut.offset = std::min(offset, std::max(place->base_offset, segments().start_offset()));
  // Inside damage: all of it goes.
  const int64_t end_outside_damage = cut.offset;
  for (const BadBytes& range : bad) {
    if (range.next_offset > offset || (range.good_follows && range.resumed_offset <= offset)) continue;
    cut.position = std::min(cut.position, range.position);
    cut.offset = std::min(cut.offset, std::max(range.next_offset, segments().start_offset()));
  }
  parts_.recovery_point = std::min(parts_.recovery_point, cut.offset);
  TRY(int64_t end, truncate_segment(parts_, cut));
  // A scan that starts at the damage knows only the segment's base offset. The log must not end before the batches that it keeps.
  if (end < end_outside_damage) {
    TRY(const int64_t kept_end, segment.read_next_offset());
    if (kept_end <= end_outside_damage) end = std::max(end, kept_end);
  }
  // The base offset of the batch that went may have been wrong. The batch before it tells where the log ends.
  if (place && parts_.config.is_partition) {
    TRY(const int64_t kept_end, segment.read_next_offset());
    end = std::min(end, std::max(kept_end, segments().start_offset()));
    parts_.recovery_point = std::min(parts_.recovery_point, end);
  }
  std::vector<AbortedTransaction> kept;
  TRY(const auto* aborted, segment.aborted());
  std::ranges::copy_if(*aborted, std::back_inserter(kept), [end](const auto& entry) { return entry.last_offset < end; });
  if (kept.size() != aborted->size()) TRY_VOID(segment.write_aborted(std::move(kept)));
  parts_.segments.set_end_offset(end);
  TRY_VOID(parts_.scan_start.remove_behind(end));
  parts_.inherited_end = std::min(parts_.inherited_end, end);
  TRY_VOID(epoch_file().keep_between(log_start_offset(), end));
  TRY_VOID(parts_.snapshots.remove_if([end](int64_t at) { return at > end; }));
  // The active segment has no digest that a repair could check.
  integrity().drop_if([&](const DamagedRange& range) { return range.first_offset >= end || (range.kind == DamagedRange::Kind::headers && range.file == segment.path()); });
  forget_truncated_bytes(integrity(), segment, end, parts_.config.is_partition);
  // A power failure could bring the removed segments back behind what is appended next.
  if (removes_segments) TRY_VOID(sync_truncation(parts_));
  if (!planted(Fault::sequences_survive_cut)) TRY_VOID(ProducerReplay(parts_, {}, end).replay_all());
  set_high_watermark(parts_.high_watermark);
  return {};
}

TruncationCost Log::truncation_cost(int64_t offset) const {
  if (offset >= log_end_offset()) return TruncationCost::low;
  if (cleaner_.is_swapping() || offset < std::max({high_watermark(), parts_.inherited_end, parts_.segments.active_offset(), parts_.scan_start.offset()}))
    return TruncationCost::sync;
  uint64_t bytes = 0;
  for (auto segment = parts_.segments.last();; --segment) {
    bytes += segment->second->size();
    if (segment == parts_.segments.begin() || parts_.snapshots.exists(segment->first)) return bytes > max_fast_replay_bytes ? TruncationCost::long_replay : TruncationCost::low;
  }
}

Result<void> Log::truncate_fully_and_start_at(int64_t offset) {
  TRY_VOID(parts_.usable());
  TRY_VOID(cleaner_.finish_pending_swap());
  parts_.recovery_point = std::min({parts_.recovery_point, parts_.segments.first_offset(), offset});
  parts_.segments.note_truncation();
  parts_.is_unchanged_since_clean_stop = false;
  const auto cut = [&]() -> Result<void> {
    TRY_VOID(offset >= parts_.segments.active_offset() ? parts_.manifest.void_below(offset) : parts_.manifest.clear());
    if (parts_.config.is_partition && offset < log_start_offset()) TRY_VOID(remove_start_mark(folder()));
    if (parts_.scan_start.offset() > 0) TRY_VOID(parts_.scan_start.remove());
    PendingRemoval removal;
    // The last segment goes first, so that a crash leaves no hole.
    while (parts_.segments.count() > 0) {
      // The first segment of a tiered log must not outlive its snapshot, which stands for the remote prefix.
      if (parts_.config.is_tiered && parts_.segments.count() == 1) TRY_VOID(folder().retire(parts_.segments.active().path(), &removal));
      TRY_VOID(parts_.segments.remove(parts_.segments.last(), parts_.config.is_partition ? &removal : nullptr));
    }
    folder().remove_later(std::move(removal));
    TRY_VOID(parts_.segments.create(offset, {}));
    epoch_file().replace({});
    TRY_VOID(epoch_file().write_if_possible());
    return parts_.snapshots.remove_if([](int64_t) { return true; });
  };
  TRY_VOID(parts_.or_fail(cut()));
  parts_.has_unsynced_truncation = false;
  parts_.producers.clear();
  integrity().drop_if([](const DamagedRange&) { return true; });
  parts_.remote_start = INT64_MAX;
  parts_.segments.set_start_offset(offset);
  parts_.segments.set_end_offset(offset);
  parts_.high_watermark = offset;
  parts_.inherited_end = 0;
  return {};
}

}  // namespace castellan::log
