// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Syncs a whole file system with syncfs(2), which is cheaper than a sync of each of very many files.
//
// Linux reports a write-back error once to each descriptor that was open when it happened, also if the file is closed
// by now. So this keeps its descriptor from before the first write, and never succeeds again after a failure.
//
// Any thread.

#pragma once

#include <mutex>

#include "system/io/file.h"

namespace castellan::io {

// `kernel_release` is the output of uname -r. Before Linux 5.8, syncfs reports no write error.
bool syncfs_reports_errors(std::string_view kernel_release);

class FileSystemSync {
 public:
  // `path` is any file of that file system.
  FileSystemSync(FileSystem& files, const std::string& path);

  // True if all that was written before is on disk. Otherwise only the sync of a file proves that the file is on disk.
  bool run();
  // Whether run() syncs that path too. A symbolic link or a mount point may lead to another file system.
  bool covers(const std::string& path) const;

 private:
  std::mutex mutex_;
  FileDescriptor descriptor_;
  std::optional<uint64_t> device_;
};

}  // namespace castellan::io
