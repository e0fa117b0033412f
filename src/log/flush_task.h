// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The part of a flush that waits for the disk. Log::begin_flush makes it, and Log::finish_flush takes it back.

#pragma once

#include <optional>

#include "log/integrity/manifest.h"
#include "log/log_folder.h"
#include "log/recovery/scan_start.h"

namespace castellan::log {

// Syncs what was written before it was made. run() may be called on any thread, once.
class FlushTask {
 public:
  Result<void> run();
  // A sync of the whole file system may take the place of run() unless this is set.
  const std::optional<Error>& failed() const { return failed_; }
  int64_t offset() const { return offset_; }

 private:
  friend class Log;
  int64_t offset_ = 0;
  uint64_t truncations_ = 0;
  FolderSync sync_;
  Manifest::Ticket manifest_ = 0;
  std::optional<ScanStart::Place> scan_start_;
  std::optional<Error> failed_;  // Something could not be written or opened.
  bool has_synced_segments_ = false;
};

}  // namespace castellan::log
