// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What is written gets to disk, in tasks that another thread may run; and the end of a log's use.

#include "log/log.h"
#include "log/segment.h"

namespace castellan::log {

namespace {

// The snapshot of the first offset cannot be derived from batches, and a write that fails would remove it.
bool must_keep_snapshot(LogParts& log, int64_t offset) {
  if (offset > log.segments.first_offset() || !log.snapshots.exists(offset)) return false;
  const auto bytes = log.folder.files().read_file(log.folder.path(segment_file_name(offset, snapshot_suffix)), uint64_t{1} << 30);
  return !bytes || ProducerStates().decode_snapshot(*bytes, 0, INT64_MAX);
}

}  // namespace

FlushTask Log::begin_flush() { return make_flush(true); }

FlushTask Log::make_flush(bool may_stage_scan_start) {
  const SegmentSet& segments = parts_.segments;
  FlushTask task;
  task.offset_ = log_end_offset();
  task.truncations_ = segments.truncations();
  task.sync_ = folder().make_sync();
  task.failed_ = parts_.failed;
  if (parts_.failed) return task;
  const auto note = [&task](const Result<void>& step) {
    if (!step) task.failed_ = step.error();
  };
  task.sync_.files = folder().take_unsynced_files();
  note(parts_.snapshots.add_to(task.sync_));
  note(parts_.epochs.add_to(task.sync_));
  task.sync_.includes_folder |= folder().take_changed_names();
  if (may_stage_scan_start && !parts_.is_unchanged_since_clean_stop && parts_.scan_start.is_due(segments.active(), config())) {
    // Without it a recovery only takes longer.
    if (const auto place = parts_.scan_start.stage(segments.active(), task.offset_, producers(), task.sync_)) task.scan_start_ = *place;
  }
  for (auto segment = segments.holding(recovery_point() - 1); segment != segments.end() && !parts_.is_unchanged_since_clean_stop; ++segment) {
    // The active segment's indexes wait for its seal or a scan start: a crash before that has them rebuilt anyway.
    const bool sealed = segments.is_sealed(segment);
    note(segment->second->files_to_sync(task.sync_.files, sealed || task.scan_start_));
    task.sync_.includes_folder |= sealed;  // its indexes may be new files
  }
  if (task.failed_) return task;
  const auto staged = parts_.manifest.stage(segments.active_offset(), leader_epochs(), task.sync_);
  if (staged) task.manifest_ = *staged;
  else if (parts_.has_unrecorded_gap) task.failed_ = staged.error();
  return task;
}

Result<void> FlushTask::run() {
  // Also when something could not be written: the log has handed these files over, and does not offer them again.
  TRY_VOID(sync_.run());
  has_synced_segments_ = !failed_ || io::is_no_space(*failed_);
  return failed_ ? unexpected(*failed_) : Result<void>{};
}

bool Log::finish_flush(const FlushTask& task, const Result<void>& result) {
  if (task.sync_.directory() != folder().directory()) return false;
  const bool is_current = task.truncations_ == parts_.segments.truncations() && !folder().sync_failed();
  const bool is_synced = result && is_current;
  const auto installed = parts_.manifest.finish(task.manifest_, is_synced && !parts_.failed);
  if (parts_.has_unrecorded_gap && !installed) parts_.failed = installed.error();
  // The flush after the one that has installed the manifest syncs its rename.
  if (is_synced && task.manifest_ == 0) parts_.has_unrecorded_gap = false;
  if (is_synced && !parts_.has_unrecorded_gap) parts_.recovery_point = std::max(parts_.recovery_point, task.offset_);
  // On a full disk the flush fails for a file that can be derived, and retention must still be able to roll.
  if (is_synced || (is_current && task.has_synced_segments_)) parts_.has_unsynced_truncation = false;
  if (is_synced && task.scan_start_ && !parts_.failed) parts_.scan_start.install(*task.scan_start_);
  const bool has_records = (is_synced || (is_current && task.has_synced_segments_)) && !parts_.has_unrecorded_gap;
  if (result) return has_records;
  if (folder().sync_failed() && !parts_.failed) parts_.failed = result.error();
  folder().keep_unsynced_files(task.sync_.files);
  if (!task.sync_.includes_folder) return has_records;
  folder().note_changed_names();
  parts_.epochs.mark_unwritten();
  return has_records;
}

Result<void> Log::run_flush(FlushTask task) {
  auto done = task.run();
  finish_flush(task, done);
  return done;
}

Result<void> Log::flush() { return run_flush(begin_flush()); }

OpenOptions Log::recovery_options(WallTime now) const {
  return {.recovery_point = recovery_point(), .log_start_offset = log_start_offset(), .high_watermark = high_watermark(), .now = now,
          .was_compacted = parts_.integrity.was_compacted(), .is_reopened = true,
          .inherited_end = parts_.inherited_end, .trusts_stored_high_watermark = parts_.trusts_stored_high_watermark,
          .has_unsynced_truncation = parts_.has_unsynced_truncation, .rewrite_unsynced = parts_.folder.sync_failed()};
}

FetchData take_filled_piece(Log& log) {
  Segment& segment = log.segments().active();
  const auto position = segment.take_filled(filled_piece_bytes);
  if (!position) return {};
  // One that cannot be opened fails the next append.
  return {.file = segment.file().value_or(nullptr), .position = *position, .length = filled_piece_bytes, .segment_base_offset = segment.base_offset()};
}

bool Log::flush_due(WallTime now, int64_t flushing) {
  const int64_t unflushed = log_end_offset() - std::max(recovery_point(), flushing);
  if (unflushed <= 0) {
    last_flush_ms_ = now.milliseconds;
    return false;
  }
  // A flush that is due holds the high watermark back. Reads and retention must not wait for space.
  const bool has_records_behind_gap = parts_.has_unrecorded_gap && parts_.segments.active().size() > 0;
  if (!has_records_behind_gap && unflushed < config().flush_messages && now.milliseconds - last_flush_ms_ < config().flush_ms) return false;
  last_flush_ms_ = now.milliseconds;
  return true;
}

Result<FlushTask> Log::begin_close() {
  TRY_VOID(parts_.usable());
  if (folder().sync_failed()) return fail(ErrorCode::KAFKA_STORAGE_ERROR, "a sync of {} has failed", folder().directory());
  TRY_VOID(cleaner_.finish_pending_swap());
  const bool is_all_remote = local_.has_remote_prefix() && log_end_offset() == parts_.segments.first_offset();
  if (parts_.is_unchanged_since_clean_stop)
    parts_.is_unchanged_since_clean_stop = is_all_remote ? must_keep_snapshot(parts_, log_end_offset()) : parts_.snapshots.exists(log_end_offset());
  if (parts_.is_unchanged_since_clean_stop) {
    parts_.epochs.mark_written();  // An epoch without records is nothing that anybody asks for.
    return begin_flush();
  }
  Segment& active = parts_.segments.active();
  TRY_VOID(active.seal());
  if (!must_keep_snapshot(parts_, log_end_offset())) TRY_VOID(parts_.snapshots.take(log_end_offset(), parts_.producers));
  if (parts_.scan_start.offset() > 0) TRY_VOID(parts_.scan_start.remove());
  FlushTask task = make_flush(false);
  if (auto listed = active.files_to_sync(task.sync_.files, true); !listed) task.failed_ = listed.error();
  task.sync_.includes_folder = true;
  return task;
}

Result<void> Log::close() {
  TRY(FlushTask task, begin_close());
  return run_flush(std::move(task));
}

void Log::let_go() {
  parts_.snapshots.let_go();
  parts_.segments.let_go();
}

}  // namespace castellan::log
