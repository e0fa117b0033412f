// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What leaves a log at its front: retention by start offset, size and age, DeleteRecords, and the delayed removal of files.

#include "common/base/planted_fault.h"
#include "common/base/saturating.h"
#include "log/log.h"
#include "log/segment.h"

namespace castellan::log {

uint64_t Log::size() const {
  uint64_t total = 0;
  for (const auto& [base, segment] : segments_) total += segment->size();
  return total;
}

std::vector<SegmentInfo> Log::segments() const {
  std::vector<SegmentInfo> result;
  for (auto segment = segments_.begin(); segment != segments_.end(); ++segment)
    result.push_back({segment->first, end_of(segment), segment->second->size(), segment->second->largest_timestamp(), std::next(segment) == segments_.end()});
  return result;
}

Result<void> Log::advance_log_start(int64_t offset) {
  TRY_VOID(usable());
  if (offset > high_watermark_)
    return fail(ErrorCode::OFFSET_OUT_OF_RANGE, "cannot move the log start offset of {} to {}, beyond the high watermark {}", directory_, offset, high_watermark_);
  if (offset <= log_start_offset_) return {};
  log_start_offset_ = offset;
  producers_.on_log_start(offset);
  if (leader_epochs_.truncate_from_start(offset)) TRY_VOID(epochs_changed());
  return {};
}

Result<int> Log::count_old_segments(WallTime now, bool disk_full) {
  TRY_VOID(usable());
  if (swap_) return 0;
  int64_t excess = config_.retention_bytes < 0 ? -1 : static_cast<int64_t>(size()) - config_.retention_bytes;
  auto end = segments_.begin();
  for (; end != segments_.end(); ++end) {
    const bool is_active = std::next(end) == segments_.end();
    Segment& segment = *end->second;
    if (end_of(end) > high_watermark_ || (is_active && segment.size() == 0)) break;
    bool due = (!is_active || disk_full) && end_of(end) <= log_start_offset_;
    if (!due && config_.cleanup_delete && config_.retention_ms >= 0) {
      TRY(int64_t newest, segment.load_largest_timestamp());
      if (newest < 0) {
        TRY(newest, files_.modified_ms(segment.path()));
      }
      due = saturating_subtract(now.milliseconds, newest) > config_.retention_ms;
    }
    if (!due && config_.cleanup_delete && excess >= 0 && excess >= static_cast<int64_t>(segment.size())) due = true;
    if (!due) break;
    excess -= static_cast<int64_t>(segment.size());
  }
  return static_cast<int>(std::distance(segments_.begin(), end));
}

Result<int> Log::delete_old_segments(WallTime now, bool disk_full) {
  TRY(int count, count_old_segments(now, disk_full));
  if (count == 0) return 0;
  if (planted(Fault::retention_needs_space)) TRY_VOID(write_epochs());
  if (static_cast<size_t>(count) == segments_.size()) {  // a log has an active segment always
    // Without a new one the others go all the same, and make room for it.
    if (auto rolled = roll(now); !rolled && (--count == 0 || failed_ || !io::is_shortage(rolled.error()))) return unexpected(std::move(rolled).error());
  }
  const auto end = std::next(segments_.begin(), count);
  const int64_t new_start = end->first;
  TRY_VOID(advance_log_start(new_start));
  TRY_VOID(or_fail(remove_segments(segments_.begin(), end, now, false)));
  std::erase_if(damaged_, [new_start](const DamagedRange& range) { return range.end_offset <= new_start; });
  remove_stale_gap_marks();
  TRY_VOID(write_epochs_if_possible());
  return count;
}

Result<void> Log::retire(const std::string& file, PendingRemoval* removal) {
  if (!removal) return files_.remove(file);
  if (!files_.exists(file)) return {};
  std::string deleted = file + std::string(deleted_suffix);
  auto renamed = files_.rename(file, deleted);
  if (renamed) removal->paths.push_back(std::move(deleted));
  else if (io::is_no_space(renamed.error())) return files_.remove(file);  // a longer name may need another block of the directory
  return renamed;
}

Result<void> Log::remove_segments(SegmentMap::iterator first, SegmentMap::iterator last, WallTime now, bool at_once) {
  PendingRemoval removal{at_once ? WallTime{} : now + std::chrono::milliseconds(config_.file_delete_delay_ms), {}};
  PendingRemoval* later = !at_once || config_.is_partition ? &removal : nullptr;
  std::vector<std::shared_ptr<Segment>> victims;
  for (auto at = first; at != last; ++at) victims.push_back(at->second);
  segments_.erase(first, last);
  // From the front when the front goes, from the end when the end does: a crash in between leaves a log without a hole.
  if (at_once) std::ranges::reverse(victims);
  for (const auto& segment : victims) {
    directory_dirty_ = true;
    for (const std::string& file : segment->existing_paths()) TRY_VOID(retire(file, later));
    TRY_VOID(retire(path(segment_file_name(segment->base_offset(), snapshot_suffix)), later));
  }
  if (!removal.paths.empty()) removals_.push_back(std::move(removal));
  return {};
}

std::deque<PendingRemoval> Log::take_removals() { return std::exchange(removals_, {}); }

void Log::remove_deleted_files(WallTime now) {
  while (!removals_.empty() && removals_.front().due <= now) {
    for (const std::string& file : removals_.front().paths)
      if (auto removed = files_.remove(file); !removed) notice(Notice::Level::warning, removed.error().message + "; it is removed at the next start");
    removals_.pop_front();
  }
}

}  // namespace castellan::log
