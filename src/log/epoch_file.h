// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The leader epochs of an open log, and whether leader-epoch-checkpoint has them yet.
//
// The batches say what the file says, so the file need not be on disk before they are. The flush that moves the
// recovery point over them syncs it, and a recovery scans what lies behind the recovery point. A partition writes the
// file with its next flush, because its thread must not wait. The metadata log writes it at once.
//
// Owner: LogParts, on the log's thread. Errors are the disk's.

#pragma once

#include "log/leader_epochs.h"
#include "log/log_folder.h"

namespace castellan::log {

class EpochFile {
 public:
  explicit EpochFile(LogFolder& folder) : folder_(folder) {}

  const LeaderEpochCache& cache() const { return cache_; }
  bool is_unwritten() const { return stored_ != Stored::all; }

  // After an error of these two the cache is unchanged.
  Result<void> assign(int32_t epoch, int64_t start_offset);
  Result<void> forget_from(int64_t offset);
  // Takes the latest epoch back if it has no records and the file has never had it. The next open would not know it
  // either. It stays if no other epoch shows how old the log is.
  void withdraw_unused(int64_t end_offset);
  // For a truncation at either end. The metadata log syncs the file.
  Result<void> keep_between(int64_t start_offset, int64_t end_offset);
  // `is_written`: the file has these epochs already.
  void replace(LeaderEpochCache epochs, bool is_written = false);
  // For a copy of a log, whose batches do not show where an epoch began if its first records are compacted away.
  void copy_from(LeaderEpochCache original, int64_t end_offset);

  // Does not sync. A lack of space or descriptors leaves the write to the next flush.
  Result<void> write_if_possible();
  Result<void> add_to(FolderSync& sync);
  void mark_unwritten() { stored_ = Stored::unknown; }
  void mark_written() { stored_ = Stored::all; }

 private:
  // It says which epochs of the cache the file has.
  enum class Stored : uint8_t { all, all_but_latest, unknown };

  Result<void> change(LeaderEpochCache changed);
  Result<void> write(const LeaderEpochCache& epochs, bool sync);

  LogFolder& folder_;
  LeaderEpochCache cache_;
  Stored stored_ = Stored::all;
  bool is_unsynced_ = false;
};

}  // namespace castellan::log
