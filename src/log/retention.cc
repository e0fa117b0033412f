// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What leaves a log at its front: retention by start offset, size and age, and DeleteRecords.

#include "common/base/planted_fault.h"
#include "common/base/saturating.h"
#include "log/log.h"
#include "log/segment.h"

namespace castellan::log {
namespace {

// The time of a segment that has a timestamp in the future.
enum class FutureTime { of_record, of_file };

Result<int64_t> newest_time_of(LogParts& log, SegmentSet::Iterator at, WallTime now, FutureTime future) {
  const SealedSegment* entry = log.manifest.find(at->first);
  TRY(const int64_t newest, entry && entry->digest ? entry->largest_timestamp : at->second->load_largest_timestamp());
  const bool uses_file = newest < 0 || (newest > now.milliseconds && future == FutureTime::of_file);
  return uses_file ? log.folder.files().modified_ms(at->second->path()) : newest;
}

// Returns the end of the first segments that lie below the log start, or that these limits expire. -1 is no limit.
Result<SegmentSet::Iterator> first_retained_segment(LogParts& log, WallTime now, int64_t retention_ms, int64_t retention_bytes, bool disk_full, FutureTime future) {
  int64_t excess = retention_bytes < 0 ? -1 : static_cast<int64_t>(log.segments.bytes()) - retention_bytes;
  auto end = log.segments.begin();
  for (; end != log.segments.end(); ++end) {
    const bool is_active = std::next(end) == log.segments.end();
    Segment& segment = *end->second;
    if (log.segments.end_of(end) > log.high_watermark || (is_active && (segment.size() == 0 || log.has_unsynced_truncation))) break;
    bool due = (!is_active || disk_full) && log.segments.end_of(end) <= log.log_start_offset();
    if (!due && retention_ms >= 0) {
      TRY(const int64_t newest, newest_time_of(log, end, now, future));
      due = saturating_subtract(now.milliseconds, newest) > retention_ms;
    }
    if (!due && excess >= 0 && excess >= static_cast<int64_t>(segment.size())) due = true;
    if (!due) break;
    excess -= static_cast<int64_t>(segment.size());
  }
  return end;
}

// Warns if only a timestamp in the future keeps that segment, and with it all later ones.
void warn_of_future_timestamp(LogParts& log, SegmentSet::Iterator kept, WallTime now) {
  if (kept == log.segments.end() || !log.config.cleanup_delete || log.config.retention_ms < 0) return;
  const int64_t newest = newest_time_of(log, kept, now, FutureTime::of_record).value_or(0);
  if (newest <= now.milliseconds) return;
  const int64_t written = newest_time_of(log, kept, now, FutureTime::of_file).value_or(newest);
  if (saturating_subtract(now.milliseconds, written) <= log.config.retention_ms) return;
  log.folder.notice(Notice::Level::warning,
                    fmt::format("{} has a timestamp in the future, {}, so retention.ms deletes neither it nor a later segment yet. Check the producers' clocks, "
                                "and lower message.timestamp.after.max.ms. kafka-delete-records.sh deletes the records now", kept->second->path(), newest));
}

}  // namespace

Result<void> Log::advance_log_start(int64_t offset) {
  TRY_VOID(parts_.usable());
  if (offset > parts_.high_watermark)
    return fail(ErrorCode::OFFSET_OUT_OF_RANGE, "cannot move the log start offset of {} to {}, beyond the high watermark {}", folder().directory(), offset, parts_.high_watermark);
  if (offset <= log_start_offset()) return {};
  if (offset < parts_.segments.start_offset()) {
    parts_.remote_start = offset;
  } else {
    parts_.remote_start = INT64_MAX;
    parts_.segments.set_start_offset(offset);
  }
  parts_.producers.on_log_start(offset);
  parts_.is_unchanged_since_clean_stop = false;
  return epoch_file().keep_between(offset, INT64_MAX);
}

Result<void> remove_segments_below(LogParts& log, int64_t base_offset, WallTime now) {
  TRY_VOID(log.manifest.void_below(base_offset));
  PendingRemoval removal{now + std::chrono::milliseconds(log.config.file_delete_delay_ms), {}};
  // The first segment goes first, so that a crash leaves no hole.
  while (log.segments.first_offset() < base_offset) {
    // A tiered segment must not outlive its snapshot, which stands for the remote prefix.
    if (log.config.is_tiered) TRY_VOID(log.or_fail(log.folder.retire(log.segments.begin()->second->path(), &removal)));
    TRY_VOID(log.or_fail(log.segments.remove(log.segments.begin(), &removal)));
  }
  log.folder.remove_later(std::move(removal));
  log.integrity.drop_if([base_offset](const DamagedRange& range) { return range.end_offset <= base_offset; });
  return {};
}

Result<int> LocalTier::count_old_segments(WallTime now, bool disk_full) const {
  const bool expires = log_.config.cleanup_delete;
  // The remote segments before an old local one may be younger. They expire first.
  const int64_t retention_ms = expires && !has_remote_prefix() ? log_.config.retention_ms : -1;
  TRY(const auto end, first_retained_segment(log_, now, retention_ms, expires ? log_.config.retention_bytes : -1, disk_full, FutureTime::of_record));
  return static_cast<int>(std::distance(log_.segments.begin(), end));
}

// The records stay in the remote tier, so a wrong timestamp need not keep them on the disk.
Result<int64_t> LocalTier::expired_end(WallTime now, int64_t retention_ms, int64_t retention_bytes) const {
  TRY(const auto kept, first_retained_segment(log_, now, retention_ms, retention_bytes, false, FutureTime::of_file));
  return kept == log_.segments.end() ? log_.segments.end_offset() : kept->first;
}

Result<int> Log::delete_old_segments(WallTime now, bool disk_full, int64_t max_log_start) {
  TRY_VOID(parts_.usable());
  if (cleaner_.is_swapping()) return 0;
  TRY(const int old, local_.count_old_segments(now, disk_full));
  if (!local_.has_remote_prefix()) warn_of_future_timestamp(parts_, std::next(parts_.segments.begin(), old), now);
  int count = 0;
  for (auto at = parts_.segments.begin(); count < old && parts_.segments.end_of(at) <= max_log_start; ++at) ++count;
  if (count == 0) return 0;
  if (planted(Fault::retention_needs_space)) TRY_VOID(leader_epochs().write(folder().files(), folder().path(leader_epochs_name), true));
  if (static_cast<size_t>(count) == parts_.segments.count()) {  // a log has an active segment always
    // Without a new one the others go all the same, and make room for it.
    if (auto rolled = roll(now); !rolled && (--count == 0 || parts_.failed || !io::is_shortage(rolled.error()))) return unexpected(std::move(rolled).error());
  }
  const int64_t new_start = std::next(parts_.segments.begin(), count)->first;
  TRY_VOID(advance_log_start(new_start));
  TRY_VOID(remove_segments_below(parts_, new_start, now));
  return count;
}

}  // namespace castellan::log
