// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Replaces damaged segments with a copy that is made of another replica's batches and of this one's intact batches
// (doc/operations/recovery.md). The old files are not touched before the copy is on disk.
//
//   TRY(auto task, RepairTask::begin(log, log.integrity().damaged_ranges().front(), now));
//   TRY_VOID(task->scan());
//   while (const auto offset = task->wanted()) TRY_VOID(task->add(batches_from(*offset)));   // or keep()
//   TRY_VOID(task->finish());
//   ... if task->is_current(log): the log is closed ...
//   TRY_VOID(task->install());                                                               // then Log::open
//
// Threads: begin and is_current on the log's. The rest on any, one at a time. After an error only discard() is left.

#pragma once

#include "log/integrity/repair_copy.h"
#include "log/log.h"

namespace castellan::log {

class RepairTask {
 public:
  // What it asks the other replica for.
  enum class Scope : uint8_t {
    damage,   // The damaged offsets of one segment. In a compacted log the copy must have the recorded digest.
    segment,  // All offsets of one segment, whose digest is all that shows the damage. The copy must have that digest.
    log,      // All offsets. Replicas are compacted differently, and a mix would bring back deleted records.
  };

  // Rolls the active segment if the copy replaces it. Without a `scope` the log and the damage decide.
  static Result<std::unique_ptr<RepairTask>> begin(Log& log, const DamagedRange& range, WallTime now,
                                                   std::optional<Scope> scope = std::nullopt);
  // False when the segments that it replaces have changed since.
  bool is_current(const Log& log) const;

  // Finds all damage of the old segments. The log may know only a part of it, or have blamed the wrong batch.
  Result<void> scan();
  const std::vector<DamagedRange>& damage() const { return damage_; }
  // The next offset that it needs. Nothing when the copy is complete.
  std::optional<int64_t> wanted() const;
  // Of the last batch before wanted(), or -1.
  int32_t last_epoch() const { return last_epoch_; }
  // Batches of another replica from wanted() on. INVALID_RECORD when they do not fit this log's offsets or, with
  // `compare_epochs`, its epochs. `committed_end` is that replica's high watermark.
  Result<void> add(BytesView batches, bool compare_epochs, int64_t committed_end = 0);
  // The other replica cannot supply wanted(). The old batches are taken instead, and what is damaged in them stays
  // damaged. It moves on by growing steps, since the other replica's later batches may be intact.
  Result<void> keep();
  // Completes and syncs the copy. There is nothing to install unless improved() is true afterwards.
  Result<void> finish();
  // No Log may have the folder open. After an error or a crash the log has the old segments or the new ones.
  Result<void> install();
  // Removes what is left of the copy.
  void discard() { copy_.discard(); }

  bool improved() const { return improved_; }
  // The log is compacted, and this task can only bring the original bytes back. If it fails, Scope::log is left.
  bool may_widen() const { return may_widen_; }
  // Offsets behind the end of a segment are missing on the other replica too. They no longer count as damage.
  bool accepted_gap() const { return accepted_gap_; }
  const std::string& file() const { return file_; }
  bool replaces(const DamagedRange& range) const { return scope_ == Scope::log || range.file == file_; }
  // The size of the one segment that it replaces. 0 for the whole log, whose copy has the other replica's size.
  uint64_t known_size() const { return scope_ == Scope::log ? 0 : sources_.front().size; }
  uint64_t copied_bytes() const { return copy_.size(); }
  int64_t base_offset() const { return sources_.front().base_offset; }
  int64_t end_offset() const { return end_offset_; }
  // After finish(): the damage that the copy still has.
  const std::vector<DamagedRange>& remaining() const { return remaining_; }

 private:
  struct Source {
    std::string path;
    int64_t base_offset = 0;
    int64_t end_offset = 0;
    uint64_t size = 0;
    bool lacks_end = false;
    size_t bad_ranges = 0;  // that scan() has found
  };

  RepairTask(Log& log, Scope scope, int64_t base_offset);
  Result<bool> open_source(size_t index);
  const DamagedRange* next_damage() const;
  Result<void> advance();
  Result<void> take_old(int64_t end_offset);
  Result<void> pass(int64_t end_offset, const record::BatchView& next);
  Result<void> take(const record::BatchView& batch, bool compare_epochs);
  Result<void> store_found_epochs();

  io::FileSystem& files_;
  std::string directory_;
  Scope scope_;
  std::string file_;                // the damaged segment's
  std::weak_ptr<Segment> segment_;  // the log's: only its identity is used
  uint64_t truncations_;
  int64_t log_start_offset_;
  int64_t modified_ms_ = 0;
  std::optional<uint32_t> digest_;
  LeaderEpochCache epochs_;
  std::map<int64_t, int64_t> last_offsets_;  // of each producer that the log knows
  int64_t producers_expire_before_ = 0;
  std::vector<Source> sources_;
  std::vector<DamagedRange> damage_;

  // The old segments are read once, in order.
  size_t next_source_ = 0;
  std::unique_ptr<io::File> old_file_;
  std::optional<SegmentScanner> old_scanner_;
  std::optional<record::BatchView> old_batch_;

  RepairCopy copy_;
  int64_t next_offset_;
  int64_t end_offset_ = 0;
  int64_t skipped_ = 0;  // offsets in a row that the other replica could not supply
  int32_t last_epoch_ = -1;
  bool may_widen_ = false;
  bool improved_ = false;
  bool accepted_gap_ = false;
  bool needs_rescan_ = false;  // A replay that passed over the damage has missed what the producers' states need.
  std::vector<DamagedRange> remaining_;
  std::vector<EpochEntry> found_epochs_;  // of batches that were taken, where the cache had an older epoch
};

// Keeps the bytes of a range in a file beside its segment, unless that file exists.
Result<void> keep_damaged_bytes(io::FileSystem& files, const DamagedRange& range);
std::string damaged_bytes_path(const DamagedRange& range);

}  // namespace castellan::log
