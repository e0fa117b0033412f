// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What is written gets to disk, in tasks that another thread may run; and the end of a log's use.

#include "common/base/planted_fault.h"
#include "log/log.h"
#include "log/segment.h"

namespace castellan::log {

FlushTask Log::begin_flush() {
  FlushTask task;
  task.offset_ = log_end_offset_;
  task.truncations_ = truncations_;
  task.file_system_ = &files_;
  task.directory_ = directory_;
  task.sync_failed_ = sync_failed_;
  task.marks_failure_ = config_.is_partition;
  task.failed_ = failed_;
  if (failed_) return task;
  if (auto written = write_producer_snapshot(); !written) task.failed_ = written.error();
  if (auto written = write_marks(); !written) task.failed_ = written.error();
  task.sync_directory_ = std::exchange(directory_dirty_, false);
  task.files_ = std::exchange(unsynced_snapshots_, {});
  if (epochs_unwritten_) {
    if (auto written = write_epochs_until_flush(leader_epochs_); !written) {
      task.failed_ = written.error();
      // Retention may have found neither a file descriptor nor space for the mark, and has freed space since.
      if (io::is_shortage(written.error())) mark_epochs_stale();
    }
  }
  if (std::exchange(epochs_dirty_, false)) {
    auto file = files_.open(path(leader_epochs_name), io::OpenMode::read_write);
    if (!file) task.failed_ = file.error();
    else task.files_.push_back(std::move(*file));
    task.sync_directory_ = true;
  }
  for (auto segment = first_unsynced_segment(recovery_point_); segment != segments_.end() && !unchanged_since_clean_stop_; ++segment) {
    // The active segment's indexes wait until it is sealed: a crash before that has them made anew anyway.
    const bool sealed = std::next(segment) != segments_.end();
    if (auto listed = segment->second->files_to_sync(task.files_, sealed); !listed) task.failed_ = listed.error();
    task.sync_directory_ |= sealed;  // its indexes may be new files
  }
  return task;
}

int FlushTask::native_handle() const {
  for (const auto& file : files_)
    if (file->native_handle() >= 0) return file->native_handle();
  return -1;
}

Result<void> FlushTask::run() {
  // Also when something could not be written: the log has handed these files over, and does not offer them again.
  auto synced = [&]() -> Result<void> {
    for (const auto& file : files_) TRY_VOID(file->sync());
    return sync_directory_ ? file_system_->sync_directory(directory_) : Result<void>{};
  }();
  // Without a descriptor for the directory its sync has not begun.
  if (!synced && !io::is_too_many_open_files(synced.error()) && !planted(Fault::failed_sync_trusted)) {
    *sync_failed_ = true;
    // Without the mark the next process would take the page cache for the disk, so the cache forgets what a broken disk lacks. Not so for a lack of
    // space: this process can still save those records.
    if (marks_failure_ && !file_system_->open(io::join(directory_, failed_sync_mark), io::OpenMode::create) && !io::is_no_space(synced.error()))
      for (const auto& file : files_) file->forget_cached(0);
  }
  if (synced && failed_) return unexpected(*failed_);
  return synced;
}

void Log::finish_flush(const FlushTask& task) {
  if (task.truncations_ != truncations_ || task.directory_ != directory_ || *sync_failed_) return;
  recovery_point_ = std::max(recovery_point_, task.offset_);
}

void Log::fail_flush(const FlushTask& task, const Error& error) {
  if (*sync_failed_ && !failed_) failed_ = error;
  directory_dirty_ |= task.sync_directory_;
  epochs_unwritten_ |= task.sync_directory_;
}

Result<void> Log::flush() {
  FlushTask task = begin_flush();
  auto done = task.run();
  if (done) finish_flush(task);
  else fail_flush(task, done.error());
  return done;
}

OpenOptions Log::recovery_options(WallTime now) const {
  return {.recovery_point = recovery_point_, .log_start_offset = log_start_offset_, .high_watermark = high_watermark_, .now = now,
          .repairs_gaps = repairs_gaps_ && !was_compacted_, .is_reopened = true, .rewrite_unsynced = *sync_failed_};
}

FetchData Log::take_filled_piece() {
  Segment& segment = active();
  const auto position = segment.take_filled(filled_piece_bytes);
  if (!position) return {};
  // One that cannot be opened fails the next append.
  return {.file = segment.file().value_or(nullptr), .position = *position, .length = filled_piece_bytes, .segment_base_offset = segment.base_offset()};
}

bool Log::flush_due(WallTime now, int64_t flushing) {
  const int64_t unflushed = log_end_offset_ - std::max(recovery_point_, flushing);
  if (unflushed <= 0) {
    last_flush_ms_ = now.milliseconds;
    return false;
  }
  if (unflushed < config_.flush_messages && now.milliseconds - last_flush_ms_ < config_.flush_ms) return false;
  last_flush_ms_ = now.milliseconds;
  return true;
}

Result<FlushTask> Log::begin_close() {
  TRY_VOID(usable());
  if (*sync_failed_) return fail(ErrorCode::KAFKA_STORAGE_ERROR, "a sync of {} has failed", directory_);
  TRY_VOID(finish_pending_swap());
  if (!files_.exists(path(segment_file_name(log_end_offset_, snapshot_suffix)))) unchanged_since_clean_stop_ = false;
  if (!unchanged_since_clean_stop_) {
    TRY_VOID(active().seal());
    TRY_VOID(take_producer_snapshot(log_end_offset_));
  }
  // An epoch without records is nothing that anybody asks for.
  if (unchanged_since_clean_stop_) epochs_unwritten_ = false;
  FlushTask task = begin_flush();
  if (!unchanged_since_clean_stop_) {
    if (auto listed = active().files_to_sync(task.files_, true); !listed) task.failed_ = listed.error();
    task.sync_directory_ = true;
  }
  return task;
}

Result<void> Log::close() {
  TRY(FlushTask task, begin_close());
  auto done = task.run();
  if (done) finish_flush(task);
  else fail_flush(task, done.error());
  return done;
}

void Log::let_go() {
  end_known_ = false;
  unsynced_snapshots_.clear();  // they have a checksum, and recovery does without a bad one
  for (const auto& [base, segment] : segments_) segment->let_go();
}

}  // namespace castellan::log
