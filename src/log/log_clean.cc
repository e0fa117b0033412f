// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A log's own part in its compaction, on its thread: what there is to clean, and the new segments in the place of the old.

#include "common/base/saturating.h"
#include "log/cleaner.h"

#include "common/base/check.h"

namespace castellan::log {

double CleanCandidate::dirty_ratio() const {
  const uint64_t total = clean_bytes + cleanable_bytes;
  return total == 0 ? 0 : static_cast<double>(cleanable_bytes) / static_cast<double>(total);
}

bool CleanCandidate::due(const LogConfig& config) const {
  if (!config.cleanup_compact || cleanable_bytes == 0) return false;
  return lag_exceeded || dirty_ratio() > config.min_cleanable_dirty_ratio;
}

Result<CleanCandidate> Log::clean_candidate(std::optional<int64_t> checkpoint, WallTime now) {
  CleanCandidate candidate;
  const bool usable_checkpoint = checkpoint && *checkpoint >= log_start_offset_ && *checkpoint <= log_end_offset_;
  candidate.first_dirty_offset = usable_checkpoint ? *checkpoint : log_start_offset_;
  // Not beyond the last stable offset, the active segment and what is younger than min.compaction.lag.ms.
  int64_t bound = std::min(last_stable_offset(), active().base_offset());
  int64_t oldest_dirty = INT64_MAX;
  for (auto segment = segment_holding(candidate.first_dirty_offset); std::next(segment) != segments_.end(); ++segment) {
    TRY(const int64_t newest, segment->second->load_largest_timestamp());
    if (config_.min_compaction_lag_ms > 0 && newest > now.milliseconds - config_.min_compaction_lag_ms) bound = std::min(bound, segment->first);
    TRY(const int64_t first, segment->second->first_timestamp());
    if (first > 0) oldest_dirty = std::min(oldest_dirty, first);
  }
  // Whole segments only: the one that holds the bound stays.
  candidate.first_uncleanable_offset = segment_holding(std::max(bound, candidate.first_dirty_offset))->first;
  for (auto segment = segments_.begin(); segment != segments_.end() && segment->first < candidate.first_uncleanable_offset; ++segment) {
    if (end_of(segment) <= candidate.first_dirty_offset) candidate.clean_bytes += segment->second->size();
    else candidate.cleanable_bytes += segment->second->size();
  }
  const int64_t lag = std::max<int64_t>(config_.max_compaction_lag_ms, 0);
  candidate.lag_exceeded = oldest_dirty != INT64_MAX && saturating_subtract(now.milliseconds, oldest_dirty) > lag;
  return candidate;
}

Result<std::unique_ptr<CleanTask>> Log::begin_clean(const CleanCandidate& candidate, WallTime now) {
  TRY_VOID(usable());
  std::unique_ptr<CleanTask> task(new CleanTask);
  task->files_ = &files_;
  task->directory_ = directory_;
  task->config_ = config_;
  task->now_ = now;
  task->high_watermark_ = high_watermark_;
  task->first_dirty_offset_ = candidate.first_dirty_offset;
  task->keeps_markers_ = candidate.keeps_markers;
  task->truncations_ = truncations_;
  for (auto segment = segments_.begin(); segment != segments_.end(); ++segment) {
    // An abort marker may lie behind what is cleaned.
    TRY(const auto* aborted, segment->second->aborted());
    task->aborted_.insert(task->aborted_.end(), aborted->begin(), aborted->end());
    if (segment->first >= candidate.first_uncleanable_offset) continue;
    CHECK(std::next(segment) != segments_.end(), "{}: the active segment is not compacted", directory_);
    TRY(std::shared_ptr<const io::File> file, segment->second->file());
    TRY(const int64_t modified, files_.modified_ms(segment->second->path()));
    task->sources_.push_back({segment->second, std::move(file), segment->second->path(), segment->first, end_of(segment), segment->second->size(), modified});
  }
  for (const auto& [id, state] : producers_.all())
    task->last_records_[id] = {state.batches.empty() ? std::nullopt : std::optional(state.last_offset()), state.epoch};
  return task;
}

Result<CleanStats> Log::finish_clean(CleanTask& task, WallTime now) {
  TRY_VOID(begin_swap(task));
  TRY_VOID(finish_swap(files_.sync_directory(directory_), now));
  return task.stats_;
}

// In two steps, so that a crash at any rename leaves a whole set: .cleaned -> .swap from the end; then, when that is on disk, the old ones go,
// and .swap -> "". A crash may undo the second step, which the next open repeats.
Result<void> Log::begin_swap(CleanTask& task) {
  TRY_VOID(usable());
  TRY_VOID(finish_pending_swap());
  unchanged_since_clean_stop_ = false;
  bool same = task.truncations_ == truncations_;
  for (const CleanTask::Group& group : task.groups_) {
    for (const CleanTask::Source& source : group.sources) {
      const auto there = segments_.find(source.base_offset);
      same = same && there != segments_.end() && there->second == source.segment;
    }
    // Somebody who needs room may have removed them.
    for (const auto& cleaned : group.cleaned) same = same && (!task.outcome_ || files_.exists(cleaned->path()));
  }
  if (!same) return fail(ErrorCode::OPERATION_NOT_ATTEMPTED, "{} changed while it was compacted; nothing was swapped in", directory_);
  TRY_VOID(task.outcome_);
  // Damage that was found after the task had read the segment is for the repair.
  for (const CleanTask::Group& group : task.groups_) {
    for (const CleanTask::Source& source : group.sources) {
      const auto range = std::ranges::find_if(damaged_, [&](const DamagedRange& one) { return one.file == source.path && !one.is_gap(); });
      if (range != damaged_.end()) return fail(ErrorCode::CORRUPT_MESSAGE, "{}; it is not compacted", range->text());
    }
  }

  task.finished_ = true;
  PendingSwap swap;
  for (const CleanTask::Group& group : task.groups_) {
    for (const CleanTask::Source& source : group.sources) swap.replaced.push_back(source.base_offset);
    swap.cleaned.insert(swap.cleaned.end(), group.cleaned.begin(), group.cleaned.end());
  }
  task.stats_.segments_before = static_cast<int>(swap.replaced.size());
  task.stats_.segments_after = static_cast<int>(swap.cleaned.size());
  for (auto cleaned = swap.cleaned.rbegin(); cleaned != swap.cleaned.rend(); ++cleaned) TRY_VOID(or_fail((*cleaned)->change_suffix(swap_suffix)));
  swap_ = std::move(swap);
  return {};
}

Result<void> Log::finish_swap(const Result<void>& synced, WallTime now) {
  TRY_VOID(usable());
  const auto swap = std::exchange(swap_, std::nullopt);
  if (!swap) return {};  // a truncation could not wait
  const auto steps = [&]() -> Result<void> {
    TRY_VOID(synced);
    directory_dirty_ = true;
    PendingRemoval removal{now + std::chrono::milliseconds(config_.file_delete_delay_ms), {}};
    for (const int64_t base_offset : swap->replaced) {
      const auto replaced = segments_.extract(base_offset);
      // Damage that was found since begin_swap leaves with its file: the task had read those bytes intact.
      std::erase_if(damaged_, [&](const DamagedRange& range) { return range.file == replaced.mapped()->path(); });
      // The snapshot may hold an open transaction whose marker the cleaner has removed. A scan from it would never end that transaction.
      TRY_VOID(retire(path(segment_file_name(base_offset, snapshot_suffix)), &removal));
      for (const std::string& file : replaced.mapped()->existing_paths()) TRY_VOID(retire(file, &removal));
    }
    for (const auto& cleaned : swap->cleaned) {
      TRY_VOID(cleaned->change_suffix(""));
      segments_[cleaned->base_offset()] = cleaned;
    }
    remove_stale_gap_marks();
    removals_.push_back(std::move(removal));
    set_segment_limits();
    return {};
  };
  return or_fail(steps());
}

Result<void> Log::finish_pending_swap() { return swap_ ? finish_swap(files_.sync_directory(directory_), {}) : Result<void>{}; }

}  // namespace castellan::log
