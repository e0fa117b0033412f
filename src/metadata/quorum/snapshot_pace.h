// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// When the next metadata snapshot is due: after so many bytes of records (metadata.log.max.record.bytes.between.snapshots), or so much time
// (metadata.log.max.snapshot.interval.ms, 0 is never), if there were records at all.
//
// A snapshot has everything, however little has changed. So where the number of bytes is not configured, it is that of the last snapshot once that
// has more than the 20 MiB of the default: a cluster that grows to a million partitions writes its metadata twice, not dozens of times, and a start
// reads at most twice what it must.
//
// One thread.

#pragma once

#include "common/base/time.h"
#include "common/config/server_config.h"

namespace castellan::quorum {

class SnapshotPace {
 public:
  explicit SnapshotPace(const config::ServerConfig& config);

  void read(size_t bytes) { bytes_ += bytes; }
  // The image is that of a snapshot, or one of it is being written.
  void restart(MonotonicTime now) {
    bytes_ = 0;
    last_ = now;
    retry_at_ = MonotonicTime::never();
  }
  // The one that was being written came to nothing: the next is due in a minute.
  void put_off(MonotonicTime now) { retry_at_ = now + std::chrono::minutes(1); }
  void set_size(uint64_t bytes) { size_ = bytes; }  // of the last snapshot
  bool due(MonotonicTime now) const;

 private:
  uint64_t bytes_max_;
  bool follows_size_;
  Duration interval_;
  uint64_t bytes_ = 0;
  uint64_t size_ = 0;
  MonotonicTime last_;
  MonotonicTime retry_at_ = MonotonicTime::never();
};

}  // namespace castellan::quorum
