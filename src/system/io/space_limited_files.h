// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A file system whose log segments stop growing before the volume is full. The rest is the reserve. It stays free for
// what a node needs in order to run and to free space: the metadata log, checkpoints, indexes and snapshots.
//
// A write that would use the reserve fails as on a full disk (is_no_space). Most writes cost no system call here: each
// look at the volume grants an allowance, which is a fraction of the reserve and expires after a second.
//
// Owner: LogFiles. Any thread.

#pragma once

#include <atomic>
#include <deque>
#include <mutex>

#include "system/io/clock.h"
#include "system/io/forwarding_files.h"

namespace castellan::io {

// 8 % of the volume, and 256 MiB at most.
uint64_t reserve_bytes(const DiskSpace& space);
// The free bytes outside the reserve.
uint64_t bytes_above_reserve(const DiskSpace& space);

// Lets the writes of this thread use the reserve while it lives.
class ReserveUse {
 public:
  ReserveUse();
  ReserveUse(const ReserveUse&) = delete;
  ~ReserveUse();
};

class SpaceLimitedFiles final : public ForwardingFiles {
 public:
  // The limit applies to the files in `directories` that have ".log" in their name.
  SpaceLimitedFiles(FileSystem& below, const Clock& clock, std::vector<std::string> directories);

  Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override;

 private:
  class LimitedFile;
  struct Allowance {
    std::atomic<int64_t> bytes = 0;
    std::atomic<MonotonicTime> expires_at{};
    std::mutex renewal;
  };
  Result<void> admit(size_t directory, const File& file, uint64_t position, uint64_t length);

  const Clock& clock_;
  const std::vector<std::string> directories_;
  std::deque<Allowance> allowances_;  // by directory
};

}  // namespace castellan::io
