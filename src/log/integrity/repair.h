// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Replaces damaged segments with a copy that is made of another replica's batches and of this one's intact batches
// (doc/internals/protocols/repair.md). The old files are not touched before the copy is on disk.
//
//   begin, scan, add or keep while wanted(), finish; if is_current: close the log, install, open the log
//
// begin() chooses a SegmentRepair or a CompactedLogRepair. This class merges the batches of both replicas for them.
//
// Threads: begin and is_current on the log's. The rest on any, one at a time. After an error only discard() is left.

#pragma once

#include "log/integrity/repair_copy.h"
#include "log/integrity/repair_originals.h"

namespace castellan::log {

class RepairTask {
 public:
  enum class Purpose : uint8_t {
    repair,
    repair_whole_log,  // It follows a task that may_widen(), and has failed.
    salvage,           // It has no replica to copy from, and gives offsets up.
  };

  // Rolls the active segment if the copy replaces it.
  // A later step fails with RECORD_LIST_TOO_LARGE if the copy needs more than `max_bytes`.
  static Result<std::unique_ptr<RepairTask>> begin(Log& log, DamagedRange range, WallTime now,
                                                   Purpose purpose = Purpose::repair, uint64_t max_bytes = UINT64_MAX);
  RepairTask(const RepairTask&) = delete;
  RepairTask& operator=(const RepairTask&) = delete;
  virtual ~RepairTask() = default;

  // False when the segments that it replaces have changed since.
  bool is_current(const Log& log) const;

  // Finds all damage of the old segments. The log may know only a part of it, or have blamed the wrong batch.
  virtual Result<void> scan() = 0;
  // The next offset that it needs. Nothing when the copy is complete.
  std::optional<int64_t> wanted() const { return next_ < end_ ? std::optional(next_) : std::nullopt; }
  // Batches of another replica from wanted() on. INVALID_RECORD when they do not fit this log's offsets or, with
  // `compare_epochs`, its epochs. `committed_end` is that replica's high watermark.
  Result<void> add(BytesView batches, bool compare_epochs, int64_t committed_end = 0);
  // Batches of a remote segment that agrees with this log's history below `segment_end`. They are empty if it has none
  // from wanted() on. OPERATION_NOT_ATTEMPTED if the segment would complete the copy of a compacted log.
  virtual Result<void> add_remote(BytesView batches, int64_t segment_end, int64_t committed_end) = 0;
  // The other replica cannot supply wanted(). The old batches are taken instead, and what is damaged in them stays
  // damaged. It moves on by growing steps, since the other replica's later batches may be intact.
  virtual Result<void> keep();
  // Completes and syncs the copy. There is nothing to install unless improved() is true afterwards.
  virtual Result<void> finish();
  // No Log may have the folder open. After an error or a crash the log has the old segments or the new ones.
  virtual Result<void> install() = 0;
  void discard() { copy_.discard(); }

  // After scan() the damage of the old segments, and after finish() that of an improved copy.
  const std::vector<DamagedRange>& damage() const { return damage_; }
  // The leader epoch of the last batch before wanted(), or -1.
  int32_t last_epoch() const { return last_epoch_; }
  bool improved() const { return improved_; }
  // The log is compacted, and this task can only restore the original bytes of one segment.
  virtual bool may_widen() const { return false; }
  // Offsets behind the end of a segment are missing on the other replica too. They no longer count as damage.
  virtual bool accepted_gap() const { return false; }
  const std::string& file() const { return cause_.file; }
  virtual bool replaces(const DamagedRange& range) const = 0;
  int64_t base_offset() const { return originals_.first().from.base_offset; }
  int64_t end_offset() const { return end_; }

 protected:
  // The batches of a response are taken if they begin before `end`. One that ends behind `max_end` does not fit.
  struct FetchBounds {
    int64_t end = 0;
    int64_t max_end = 0;
  };
  enum class Installation : uint8_t { rename, rename_and_rescan, swap };

  RepairTask(Log& log, DamagedRange cause, std::vector<VerifyTask> originals, uint64_t roll_bytes, uint64_t max_bytes);

  // Begins the copy, once damage_ has all damage of the originals.
  Result<void> begin_copy();
  // Returns the damaged range that holds next_, or the first one behind it.
  const DamagedRange* next_damage() const;
  // Continues after next_ has passed offsets for which a remote segment has no batch.
  Result<void> resume_behind_gap();
  Result<void> install_copy(Installation installation);

  LogFolder folder_;
  const DamagedRange cause_;
  const int64_t log_start_offset_;
  const LeaderEpochCache old_epochs_;
  RepairOriginals originals_;
  std::vector<DamagedRange> damage_;
  int64_t next_ = base_offset();
  int64_t end_ = originals_.end_offset();
  RepairCopy copy_;
  bool improved_ = false;

 private:
  virtual bool has_same_originals(const SegmentSet& segments) const = 0;
  // Returns the next offset that the other replica is asked for. The original batches before it are copied.
  virtual int64_t next_fetch_offset() const = 0;
  virtual FetchBounds begin_response(int64_t committed_end) = 0;
  // The other replica has no batch from next_ to `end_offset`, and does not know of a loss there.
  virtual Result<void> pass(int64_t end_offset, bool was_salvaged) = 0;
  // Decides whether an original batch is copied with the offsets before `offset`.
  virtual bool precedes(const record::BatchView& batch, int64_t offset) const = 0;
  virtual void on_original_copied(const record::BatchView& /*batch*/) {}
  virtual void on_fetched_copied(const record::BatchView& /*batch*/) {}

  Result<void> advance();
  Result<void> take_originals(int64_t end_offset);
  Result<void> take_fetched(const record::BatchView& batch, int64_t max_end, bool compare_epochs);

  LeaderEpochCache epochs_ = old_epochs_;  // It gains the epochs of batches that were unreadable, or compacted away.
  int32_t last_epoch_ = epochs_.epoch_for_offset(next_ - 1).value_or(-1);
  int64_t skipped_ = 0;  // offsets in a row that the other replica could not supply
};

// Keeps the bytes of a range in a file beside its segment, unless that file exists.
Result<void> keep_damaged_bytes(io::FileSystem& files, const DamagedRange& range);
std::string damaged_bytes_path(const DamagedRange& range);

}  // namespace castellan::log
