// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The part of a flush that waits for the disk. Log::begin_flush makes it, and finish_flush or fail_flush takes it back.

#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <vector>

#include "system/io/file.h"

namespace castellan::log {

// An empty file in a partition's folder (LogConfig::is_partition).
inline constexpr std::string_view failed_sync_mark = "castellan.sync-failed";

// Syncs what was written before it was made. run() may be called on any thread, once.
class FlushTask {
 public:
  Result<void> run();
  // Another way to the same: the caller syncs the whole file system of this descriptor, which is cheaper for many
  // tasks. -1: there is none.
  int native_handle() const;
  const std::optional<Error>& failed() const { return failed_; }
  int64_t offset() const { return offset_; }

 private:
  friend class Log;
  int64_t offset_ = 0;
  std::vector<std::shared_ptr<io::File>> files_;
  io::FileSystem* file_system_ = nullptr;
  std::string directory_;
  bool sync_directory_ = false;
  uint64_t truncations_ = 0;
  std::optional<Error> failed_;
  std::shared_ptr<std::atomic<bool>> sync_failed_;
  bool marks_failure_ = false;
};

}  // namespace castellan::log
