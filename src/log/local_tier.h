// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The part of a log that is on this disk (doc/internals/protocols/tiered-storage.md). A tiered log has its records from
// the log start to the local start in the remote tier only. The leader epochs still begin at the log start, and the
// producer snapshot at the local start stands for the batches before it.
//
// This class knows nothing of the remote tier. Its caller decides what has a copy.
//
// Owner: Log, on its thread. Errors are the disk's.

#pragma once

#include "log/log_parts.h"

namespace castellan::log {

// What a log must know of the records before its first segment.
struct RemotePrefix {
  int64_t log_start = 0;
  int64_t end_offset = 0;
  std::vector<EpochEntry> epochs;
  Bytes producer_snapshot;  // It is empty if no producer is known.
};

// Reads the producer snapshot at the base offset of a segment, and syncs it. Any thread, under a lease of the folder.
struct SnapshotTask {
  struct Snapshot {
    Bytes bytes;
    bool was_rebuilt = false;  // The file is missing or damaged, and the batches were replayed.
  };
  // CORRUPT_MESSAGE means that it cannot be rebuilt, because a batch at or above the log start is damaged.
  Result<Snapshot> run() const;

  io::FileSystem& files;
  std::string directory;
  int64_t offset = 0;
  int64_t log_start = 0;
  std::vector<SegmentInfo> earlier;  // all segments before `offset`
};

class LocalTier {
 public:
  explicit LocalTier(LogParts& log) : log_(log) {}

  // Log::read serves the offsets from here on.
  int64_t start_offset() const { return log_.segments.start_offset(); }
  bool has_remote_prefix() const { return log_.log_start_offset() < start_offset(); }

  // What Log::delete_old_segments would delete, for a caller that first brings the indexes into memory.
  Result<int> count_old_segments(WallTime now, bool disk_full = false) const;
  // The offset up to which these limits would delete segments. It is the log end if the active segment has expired.
  Result<int64_t> expired_end(WallTime now, int64_t retention_ms, int64_t retention_bytes) const;
  // Removes the segments below that base offset. The log start stays.
  Result<void> delete_below(int64_t base_offset, WallTime now);
  // It precedes delete_below. The next open rebuilds the producer states from the snapshot at that base offset.
  Result<void> request_rescan(int64_t base_offset);

  SnapshotTask begin_snapshot(int64_t base_offset) const;
  // Stores a snapshot that was rebuilt or downloaded. It is not synced yet.
  Result<void> store_snapshot(int64_t base_offset, BytesView bytes);

  // The epochs of the remote prefix were lost with their file. Those that the batches show stay.
  void restore_epochs(std::span<const EpochEntry> epochs);

  // For a copy of this log in another folder. It returns nothing if all records are local.
  Result<std::optional<RemotePrefix>> remote_prefix() const;
  // For that copy, which is empty and begins at the end of the prefix. Its next flush stores the prefix.
  Result<void> adopt(const RemotePrefix& prefix, WallTime now);

 private:
  LogParts& log_;
};

// Lets an empty log continue behind the prefix. Its only segment begins at RemotePrefix::log_start, and no Log may use
// the folder again without opening it. One rename commits the change. It waits for the disk.
Result<void> install_remote_prefix(io::FileSystem& files, const std::string& directory, const RemotePrefix& prefix);

// --- retention.cc
// Takes the segments below that base offset out of the log.
Result<void> remove_segments_below(LogParts& log, int64_t base_offset, WallTime now);

}  // namespace castellan::log
