// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// How far a replica's records are on disk, through the journal or through a flush of its log
// (doc/internals/protocols/journal.md).
//
//   durable_end <= the end that running writes will reach <= the log end
//
// An entry of the journal counts only if all records before it are on disk. A replay appends it to the log as the disk
// has it. So after a truncation, and in a new folder, the journal takes nothing until a flush has ended.
//
// Owner: store::Partition. Pure.

#pragma once

#include <cstddef>
#include <cstdint>

namespace castellan::partition {

// More bytes of one partition cost less in a flush, which writes them once.
inline constexpr size_t max_journaled_bytes = 64 << 10;

class SyncProgress {
 public:
  SyncProgress() = default;
  // `is_replayable`: the disk has the log's folder, and no bytes that the log has truncated.
  SyncProgress(int64_t durable_end, bool is_replayable) : durable_end_(durable_end), is_replayable_(is_replayable) {}

  // All records below are on disk.
  int64_t durable_end() const { return durable_end_; }
  // All records below must be on disk before anybody counts on them.
  int64_t required_end() const { return required_end_; }
  // Returns whether a flush must begin for that.
  bool needs_flush() const { return required_end_ > expected_end(); }
  // Returns whether records are missing for that, and the journal has them all.
  bool awaits_only_journal() const;
  bool may_journal(int64_t first_offset, size_t bytes) const;

  void require(int64_t log_end) { required_end_ = log_end; }
  void on_journaled(int64_t first_offset, int64_t end_offset, size_t bytes);
  void on_journal_written(int64_t first_offset, int64_t end_offset, size_t bytes);
  // Stops waiting for the entries that are queued.
  void on_journal_failed();
  void on_flush_begun(int64_t log_end) { flushing_end_ = log_end; }
  void on_flush_ended(bool has_succeeded);
  // The caller passes on no event of an entry or a flush from before the truncation.
  void on_truncated(int64_t log_end);

 private:
  int64_t expected_end() const;

  int64_t durable_end_ = 0;
  int64_t required_end_ = 0;
  int64_t flushing_end_ = -1;
  // The journal has got the offsets from the first to the last of these without a gap.
  int64_t journaled_start_ = 0;
  int64_t written_end_ = 0;
  int64_t journaled_end_ = 0;
  size_t queued_bytes_ = 0;
  bool is_replayable_ = false;
};

}  // namespace castellan::partition
