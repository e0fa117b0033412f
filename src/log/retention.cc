// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What leaves a log at its front: retention by start offset, size and age, and DeleteRecords.

#include "common/base/planted_fault.h"
#include "common/base/saturating.h"
#include "log/log.h"
#include "log/segment.h"

namespace castellan::log {

Result<void> Log::advance_log_start(int64_t offset) {
  TRY_VOID(parts_.usable());
  if (offset > parts_.high_watermark)
    return fail(ErrorCode::OFFSET_OUT_OF_RANGE, "cannot move the log start offset of {} to {}, beyond the high watermark {}", folder().directory(), offset, parts_.high_watermark);
  if (offset <= log_start_offset()) return {};
  parts_.segments.set_start_offset(offset);
  parts_.producers.on_log_start(offset);
  parts_.is_unchanged_since_clean_stop = false;
  return epoch_file().keep_between(offset, INT64_MAX);
}

Result<int> Log::count_old_segments(WallTime now, bool disk_full) {
  TRY_VOID(parts_.usable());
  if (cleaner_.is_swapping()) return 0;
  int64_t excess = parts_.config.retention_bytes < 0 ? -1 : static_cast<int64_t>(parts_.segments.bytes()) - parts_.config.retention_bytes;
  auto end = parts_.segments.begin();
  for (; end != parts_.segments.end(); ++end) {
    const bool is_active = std::next(end) == parts_.segments.end();
    Segment& segment = *end->second;
    if (parts_.segments.end_of(end) > parts_.high_watermark || (is_active && (segment.size() == 0 || parts_.has_unsynced_truncation))) break;
    bool due = (!is_active || disk_full) && parts_.segments.end_of(end) <= log_start_offset();
    if (!due && parts_.config.cleanup_delete && parts_.config.retention_ms >= 0) {
      const SealedSegment* entry = parts_.manifest.find(end->first);
      TRY(int64_t newest, entry && entry->digest ? entry->largest_timestamp : segment.load_largest_timestamp());
      if (newest < 0) {
        TRY(newest, folder().files().modified_ms(segment.path()));
      }
      due = saturating_subtract(now.milliseconds, newest) > parts_.config.retention_ms;
    }
    if (!due && parts_.config.cleanup_delete && excess >= 0 && excess >= static_cast<int64_t>(segment.size())) due = true;
    if (!due) break;
    excess -= static_cast<int64_t>(segment.size());
  }
  return static_cast<int>(std::distance(parts_.segments.begin(), end));
}

Result<int> Log::delete_old_segments(WallTime now, bool disk_full) {
  TRY(int count, count_old_segments(now, disk_full));
  if (count == 0) return 0;
  if (planted(Fault::retention_needs_space)) TRY_VOID(leader_epochs().write(folder().files(), folder().path(leader_epochs_name), true));
  if (static_cast<size_t>(count) == parts_.segments.count()) {  // a log has an active segment always
    // Without a new one the others go all the same, and make room for it.
    if (auto rolled = roll(now); !rolled && (--count == 0 || parts_.failed || !io::is_shortage(rolled.error()))) return unexpected(std::move(rolled).error());
  }
  const int64_t new_start = std::next(parts_.segments.begin(), count)->first;
  TRY_VOID(advance_log_start(new_start));
  TRY_VOID(parts_.manifest.void_below(new_start));
  PendingRemoval removal{now + std::chrono::milliseconds(parts_.config.file_delete_delay_ms), {}};
  // The first segment goes first, so that a crash leaves no hole.
  while (parts_.segments.first_offset() < new_start) TRY_VOID(parts_.or_fail(parts_.segments.remove(parts_.segments.begin(), &removal)));
  folder().remove_later(std::move(removal));
  integrity().drop_if([new_start](const DamagedRange& range) { return range.end_offset <= new_start; });
  // Earlier releases take an epoch before the first segment for the trace of a lost one.
  TRY_VOID(epoch_file().write_if_possible());
  return count;
}

}  // namespace castellan::log
