// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What is written gets to disk, in tasks that another thread may run; and the end of a log's use.

#include "log/log.h"
#include "log/segment.h"

namespace castellan::log {

FlushTask Log::begin_flush() {
  FlushTask task;
  task.offset_ = log_end_offset_;
  task.truncations_ = truncations_;
  task.file_system_ = &files_;
  task.directory_ = directory_;
  task.sync_directory_ = std::exchange(directory_dirty_, false);
  task.files_ = std::exchange(unsynced_snapshots_, {});
  if (epochs_unwritten_) {
    if (auto written = write_epochs_until_flush(leader_epochs_); !written) task.failed_ = written.error();
  }
  if (std::exchange(epochs_dirty_, false)) {
    auto file = files_.open(path(leader_epochs_name), io::OpenMode::read_write);
    if (!file) task.failed_ = file.error();
    else task.files_.push_back(std::move(*file));
    task.sync_directory_ = true;
  }
  for (auto segment = segment_holding(recovery_point_); segment != segments_.end() && !unchanged_since_clean_stop_; ++segment) {
    // The active segment's indexes wait until it is sealed: a crash before that has them made anew anyway.
    const bool sealed = std::next(segment) != segments_.end();
    if (auto listed = segment->second->files_to_sync(task.files_, sealed); !listed) task.failed_ = listed.error();
  }
  return task;
}

int FlushTask::native_handle() const {
  for (const auto& file : files_)
    if (file->native_handle() >= 0) return file->native_handle();
  return -1;
}

Result<void> FlushTask::run() {
  if (failed_) return unexpected(*failed_);
  for (const auto& file : files_) TRY_VOID(file->sync());
  if (sync_directory_) TRY_VOID(file_system_->sync_directory(directory_));
  return {};
}

void Log::finish_flush(const FlushTask& task) {
  if (task.truncations_ != truncations_ || task.directory_ != directory_) return;
  recovery_point_ = std::max(recovery_point_, task.offset_);
}

Result<void> Log::flush() {
  FlushTask task = begin_flush();
  TRY_VOID(task.run());
  finish_flush(task);
  return {};
}

FetchData Log::take_filled_piece() {
  Segment& segment = active();
  const auto position = segment.take_filled(filled_piece_bytes);
  if (!position) return {};
  // One that cannot be opened fails the next append.
  return {.file = segment.file().value_or(nullptr), .position = *position, .length = filled_piece_bytes, .segment_base_offset = segment.base_offset()};
}

bool Log::flush_due(WallTime now) {
  if (log_end_offset_ <= recovery_point_) {
    last_flush_ms_ = now.milliseconds;
    return false;
  }
  if (log_end_offset_ - recovery_point_ < config_.flush_messages && now.milliseconds - last_flush_ms_ < config_.flush_ms) return false;
  last_flush_ms_ = now.milliseconds;
  return true;
}

Result<FlushTask> Log::begin_close() {
  TRY_VOID(usable());
  if (!files_.exists(path(segment_file_name(log_end_offset_, snapshot_suffix)))) unchanged_since_clean_stop_ = false;
  if (!unchanged_since_clean_stop_) {
    TRY_VOID(active().seal());
    TRY_VOID(write_producer_snapshot(false));
  }
  // An epoch without records is nothing that anybody asks for.
  if (unchanged_since_clean_stop_) epochs_unwritten_ = false;
  FlushTask task = begin_flush();
  if (!unchanged_since_clean_stop_) TRY_VOID(active().files_to_sync(task.files_, true));
  return task;
}

Result<void> Log::close() {
  TRY(FlushTask task, begin_close());
  TRY_VOID(task.run());
  finish_flush(task);
  return {};
}

void Log::let_go() {
  end_known_ = false;
  for (const auto& [base, segment] : segments_) segment->let_go();
}

}  // namespace castellan::log
