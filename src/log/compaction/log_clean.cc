// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A log's own part in its compaction, on its thread: what there is to clean, and the new segments in the place of the old.

#include "common/base/saturating.h"
#include "log/compaction/cleaner.h"

#include "common/base/check.h"
#include "common/base/planted_fault.h"

namespace castellan::log {

double CleanCandidate::dirty_ratio() const {
  const uint64_t total = clean_bytes + cleanable_bytes;
  return total == 0 ? 0 : static_cast<double>(cleanable_bytes) / static_cast<double>(total);
}

bool CleanCandidate::due(const LogConfig& config) const {
  if (!config.cleanup_compact || cleanable_bytes == 0) return false;
  return lag_exceeded || dirty_ratio() > config.min_cleanable_dirty_ratio;
}

Result<CleanCandidate> LogCleaner::candidate(std::optional<int64_t> checkpoint, WallTime now) {
  CleanCandidate candidate;
  const bool usable_checkpoint = checkpoint && *checkpoint >= log_.segments.start_offset() && *checkpoint <= log_.segments.end_offset();
  candidate.first_dirty_offset = usable_checkpoint ? *checkpoint : log_.segments.start_offset();
  // Not beyond the last stable offset, the active segment and what is younger than min.compaction.lag.ms.
  int64_t bound = std::min(log_.last_stable_offset(), log_.segments.active().base_offset());
  // A recovery truncates at a gap behind the manifest's end.
  if (log_.config.is_partition) bound = std::min(bound, log_.manifest.content().synced_end);
  int64_t oldest_dirty = INT64_MAX;
  for (auto segment = log_.segments.holding(candidate.first_dirty_offset); std::next(segment) != log_.segments.end(); ++segment) {
    TRY(const int64_t newest, segment->second->load_largest_timestamp());
    if (log_.config.min_compaction_lag_ms > 0 && newest > now.milliseconds - log_.config.min_compaction_lag_ms) bound = std::min(bound, segment->first);
    TRY(const int64_t first, segment->second->first_timestamp());
    if (first > 0) oldest_dirty = std::min(oldest_dirty, first);
  }
  // Whole segments only: the one that holds the bound stays.
  candidate.first_uncleanable_offset = log_.segments.holding(std::max(bound, candidate.first_dirty_offset))->first;
  for (auto segment = log_.segments.begin(); segment != log_.segments.end() && segment->first < candidate.first_uncleanable_offset; ++segment) {
    if (log_.segments.end_of(segment) <= candidate.first_dirty_offset) candidate.clean_bytes += segment->second->size();
    else candidate.cleanable_bytes += segment->second->size();
  }
  const int64_t lag = std::max<int64_t>(log_.config.max_compaction_lag_ms, 0);
  candidate.lag_exceeded = oldest_dirty != INT64_MAX && saturating_subtract(now.milliseconds, oldest_dirty) > lag;
  return candidate;
}

Result<std::unique_ptr<CleanTask>> LogCleaner::begin(const CleanCandidate& candidate, WallTime now) {
  TRY_VOID(log_.usable());
  std::unique_ptr<CleanTask> task(new CleanTask);
  task->files_ = &log_.folder.files();
  task->directory_ = log_.folder.directory();
  task->config_ = log_.config;
  task->now_ = now;
  task->high_watermark_ = log_.high_watermark;
  task->first_dirty_offset_ = candidate.first_dirty_offset;
  task->keeps_markers_ = candidate.keeps_markers;
  task->truncations_ = log_.segments.truncations();
  for (auto segment = log_.segments.begin(); segment != log_.segments.end(); ++segment) {
    // An abort marker may lie behind what is cleaned.
    TRY(const auto* aborted, segment->second->aborted());
    task->aborted_.insert(task->aborted_.end(), aborted->begin(), aborted->end());
    if (segment->first >= candidate.first_uncleanable_offset) continue;
    CHECK(std::next(segment) != log_.segments.end(), "{}: the active segment is not compacted", log_.folder.directory());
    TRY(std::shared_ptr<const io::File> file, segment->second->file());
    TRY(const int64_t modified, log_.folder.files().modified_ms(segment->second->path()));
    task->sources_.push_back({segment->second, std::move(file), segment->second->path(), segment->first, log_.segments.end_of(segment), segment->second->size(), modified,
                              aborted->size()});
  }
  for (const auto& [id, state] : log_.producers.all())
    task->last_records_[id] = {state.batches.empty() ? std::nullopt : std::optional(state.last_offset()), state.epoch};
  return task;
}

Result<CleanStats> LogCleaner::finish(CleanTask& task, WallTime now) {
  do {
    TRY_VOID(begin_swap(task));
    TRY_VOID(finish_swap(log_.folder.files().sync_directory(log_.folder.directory()), now));
  } while (task.has_new_segments());
  return task.stats_;
}

// In two steps, so that a crash at any rename leaves a whole set: .cleaned -> .swap from the end; then, when that is on disk, the old ones go,
// and .swap -> "". A crash may undo the second step, which the next open repeats.
Result<void> LogCleaner::begin_swap(CleanTask& task) {
  TRY_VOID(log_.usable());
  TRY_VOID(finish_pending_swap());
  log_.is_unchanged_since_clean_stop = false;
  // After a crash, Apache Kafka deletes every segment between two .swap files. So a swap ends before a segment that stays.
  const auto stays = [](const CleanTask::Group& group) { return group.cleaned.empty(); };
  const auto first = std::ranges::find_if_not(task.groups_, stays);
  const auto end = std::find_if(first, task.groups_.end(), stays);
  bool same = task.truncations_ == log_.segments.truncations();
  for (const CleanTask::Group& group : task.groups_) {
    for (const CleanTask::Source& source : group.sources) {
      const auto there = log_.segments.find(source.base_offset);
      same = same && there != log_.segments.end() && there->second == source.segment;
    }
  }
  for (const CleanTask::Group& group : std::span(first, end)) {
    // Somebody who needs room may have removed them.
    for (const auto& cleaned : group.cleaned) same = same && (!task.outcome_ || log_.folder.files().exists(cleaned->path()));
  }
  if (!same) return fail(ErrorCode::OPERATION_NOT_ATTEMPTED, "{} changed while it was compacted; nothing was swapped in", log_.folder.directory());
  TRY_VOID(task.outcome_);
  // Damage that was found after the task had read the segment is for the repair.
  for (const CleanTask::Group& group : task.groups_) {
    for (const CleanTask::Source& source : group.sources) {
      const auto range = std::ranges::find_if(log_.integrity.damaged_ranges(), [&](const DamagedRange& one) { return one.file == source.path; });
      if (range != log_.integrity.damaged_ranges().end()) return fail(ErrorCode::CORRUPT_MESSAGE, "{}; it is not compacted", range->text());
    }
  }

  PendingSwap swap;
  for (const CleanTask::Group& group : std::span(first, end)) {
    for (const CleanTask::Source& source : group.sources) swap.replaced.push_back(source.base_offset);
    swap.cleaned.insert(swap.cleaned.end(), group.cleaned.begin(), group.cleaned.end());
  }
  task.groups_.erase(task.groups_.begin(), end);
  task.stats_.segments_before += static_cast<int>(swap.replaced.size());
  task.stats_.segments_after += static_cast<int>(swap.cleaned.size());
  if (!swap.replaced.empty() && !planted(Fault::compaction_gap_taken_for_loss))
    TRY_VOID(log_.or_fail(log_.manifest.void_between(swap.replaced.front(), log_.segments.end_of(log_.segments.find(swap.replaced.back())))));
  for (auto cleaned = swap.cleaned.rbegin(); cleaned != swap.cleaned.rend(); ++cleaned) TRY_VOID(log_.or_fail((*cleaned)->change_suffix(swap_suffix)));
  swap_ = std::move(swap);
  return {};
}

Result<void> LogCleaner::finish_swap(const Result<void>& synced, WallTime now) {
  TRY_VOID(log_.usable());
  const auto swap = std::exchange(swap_, std::nullopt);
  if (!swap) return {};  // a truncation could not wait
  const auto steps = [&]() -> Result<void> {
    TRY_VOID(synced);
    PendingRemoval removal{now + std::chrono::milliseconds(log_.config.file_delete_delay_ms), {}};
    for (const int64_t base_offset : swap->replaced) {
      const auto replaced = log_.segments.find(base_offset);
      // Damage that was found since begin_swap leaves with its file: the task had read those bytes intact.
      log_.integrity.drop_if([&](const DamagedRange& range) { return range.file == replaced->second->path(); });
      TRY_VOID(log_.segments.remove(replaced, &removal));
    }
    for (const auto& cleaned : swap->cleaned) {
      TRY_VOID(cleaned->change_suffix(""));
      log_.segments.insert(cleaned);
    }
    for (const auto& cleaned : swap->cleaned) TRY_VOID(log_.integrity.record(log_.segments.find(cleaned->base_offset())));
    log_.folder.remove_later(std::move(removal));
    return {};
  };
  return log_.or_fail(steps());
}

Result<void> LogCleaner::finish_pending_swap() { return swap_ ? finish_swap(log_.folder.files().sync_directory(log_.folder.directory()), {}) : Result<void>{}; }

}  // namespace castellan::log
