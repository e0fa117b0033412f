// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Replaces damaged segments with a copy that is made of another replica's batches and of this one's intact batches
// (doc/internals/protocols/repair.md). The old files are not touched before the copy is on disk.
//
//   begin, scan, add or keep while wanted(), finish; if is_current: close the log, install, open the log
//
// Threads: begin and is_current on the log's. The rest on any, one at a time. After an error only discard() is left.

#pragma once

#include "log/log.h"
#include "log/segment.h"

namespace castellan::log {

// The .log files that a repair writes. Their names end in .cleaned, so Apache Kafka and every release of ours remove a
// copy that a crash has left. The next open builds their indexes.
class RepairCopy {
 public:
  // It begins another file at `roll_bytes`. RECORD_LIST_TOO_LARGE if all files would exceed `max_bytes`.
  RepairCopy(LogFolder& folder, int64_t base_offset, uint64_t roll_bytes, uint64_t max_bytes)
      : folder_(folder), end_offset_(base_offset), roll_bytes_(roll_bytes), remaining_bytes_(max_bytes) {}

  int64_t end_offset() const { return end_offset_; }
  uint32_t digest() const { return digest_; }
  uint64_t size() const { return size_; }  // It is the size of the last file.
  size_t file_count() const { return bases_.size(); }
  Result<void> check_fits(uint64_t bytes) const;
  // `bytes` are the whole of `batch`.
  Result<void> append(const record::BatchView& batch, BytesView bytes);
  // Invalid bytes stand for offsets that no replica has, or a reader would pass over them without an error.
  Result<void> append_placeholder();
  // Syncs. Returns the damage that the copy has, under the files' final names.
  Result<std::vector<DamagedRange>> finish(int64_t end_offset);
  // One rename replaces the segment. Its transaction index and its modification time stay.
  Result<void> replace_segment();
  // The files get .swap names, and the next open lets them replace the segments that they cover (log/leftovers.h).
  Result<void> replace_all(std::span<const io::DirectoryEntry> listing);
  void discard();

 private:
  std::string path(int64_t base, std::string_view suffix) const {
    return folder_.path(segment_file_name(base, suffix));
  }
  bool ends_in_placeholder() const { return !damage_.empty() && damage_.back().end_offset == INT64_MAX; }
  Result<void> write(BytesView bytes);
  Result<void> roll();

  LogFolder& folder_;
  int64_t end_offset_;
  uint64_t roll_bytes_;
  uint64_t remaining_bytes_;
  uint32_t digest_ = 0;
  std::vector<int64_t> bases_;
  std::unique_ptr<io::File> file_;  // of the last base offset
  uint64_t size_ = 0;
  std::vector<DamagedRange> damage_;
};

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
  // False when the segments that it replaces have changed since.
  bool is_current(const Log& log) const;

  // Finds all damage of the old segments. The log may know only a part of it, or have blamed the wrong batch.
  Result<void> scan();
  // The next offset that it needs. Nothing when the copy is complete.
  std::optional<int64_t> wanted() const { return next_ < end_ ? std::optional(next_) : std::nullopt; }
  // Batches of another replica from wanted() on. INVALID_RECORD when they do not fit this log's offsets or, with
  // `compare_epochs`, its epochs. `committed_end` is that replica's high watermark.
  Result<void> add(BytesView batches, bool compare_epochs, int64_t committed_end = 0);
  // Batches of a remote segment that agrees with this log's history below `segment_end`. They are empty if it has none
  // from wanted() on. OPERATION_NOT_ATTEMPTED if the segment would complete the copy of a compacted log.
  Result<void> add_remote(BytesView batches, int64_t segment_end, int64_t committed_end);
  // The other replica cannot supply wanted(). The old batches are taken instead, and what is damaged in them stays
  // damaged. It moves on by growing steps, since the other replica's later batches may be intact.
  Result<void> keep();
  // Completes and syncs the copy. There is nothing to install unless improved() is true afterwards.
  Result<void> finish();
  // No Log may have the folder open. After an error or a crash the log has the old segments or the new ones.
  Result<void> install();
  void discard() { copy_.discard(); }

  // After scan() the damage of the old segments, and after finish() that of an improved copy.
  const std::vector<DamagedRange>& damage() const { return damage_; }
  // The leader epoch of the last batch before wanted(), or -1.
  int32_t last_epoch() const { return last_epoch_; }
  bool improved() const { return improved_; }
  // The log is compacted, and this task can only restore the original bytes of one segment.
  bool may_widen() const { return may_widen_; }
  // Offsets behind the end of a segment are missing on the other replica too. They no longer count as damage.
  bool accepted_gap() const { return accepted_gap_; }
  const std::string& file() const { return cause_.file; }
  bool replaces(const DamagedRange& range) const { return scope_ == Scope::log || range.file == file(); }
  int64_t base_offset() const { return sources_.front().from.base_offset; }
  int64_t end_offset() const { return end_; }

 private:
  // A compacted log is repaired whole, unless the digest proves the copy of one segment. A mix of differently compacted
  // replicas would bring back deleted records.
  enum class Scope : uint8_t { segment, log };

  RepairTask(Log& log, Scope scope, std::vector<VerifyTask> sources, uint64_t roll_bytes, uint64_t max_bytes);
  const DamagedRange* next_damage() const;
  Result<void> advance();
  Result<void> take_old(int64_t end_offset);
  Result<void> pass(int64_t end_offset, bool was_salvaged);
  Result<void> take(const record::BatchView& batch, bool compare_epochs);

  LogFolder folder_;
  Scope scope_;
  DamagedRange cause_;
  std::vector<DamagedRange> damage_;
  std::optional<uint32_t> digest_;  // The copy must have this recorded digest.
  int64_t log_start_offset_;
  const LeaderEpochCache old_epochs_;
  LeaderEpochCache epochs_ = old_epochs_;    // It gains the epochs of batches that were unreadable, or compacted away.
  std::map<int64_t, int64_t> last_offsets_;  // of each producer that the log knows
  int64_t producers_expire_before_ = 0;

  // scan() verifies the old segments. The copy then reads them once more, in order.
  std::vector<VerifyTask> sources_;
  size_t next_source_ = 0;
  std::unique_ptr<io::File> old_file_;
  std::optional<SegmentScanner> old_scanner_;
  std::optional<record::BatchView> old_batch_;
  // The copy has old batches before the log start. All others have the offsets and epochs that this log expects.
  bool only_deleted_are_unchecked_ = false;

  int64_t next_ = base_offset();
  const int64_t old_end_ = sources_.back().end_offset;
  int64_t end_ = old_end_;
  RepairCopy copy_;
  int64_t skipped_ = 0;  // offsets in a row that the other replica could not supply
  int32_t last_epoch_ = epochs_.epoch_for_offset(next_ - 1).value_or(-1);
  int32_t last_header_epoch_ = -1;  // Unlike last_epoch_, it is also known below the log start.
  bool may_widen_ = false;
  bool improved_ = false;
  bool accepted_gap_ = false;
  bool needs_rescan_ = scope_ == Scope::log;  // A replay has missed what the producers' states need.
};

// Keeps the bytes of a range in a file beside its segment, unless that file exists.
Result<void> keep_damaged_bytes(io::FileSystem& files, const DamagedRange& range);
std::string damaged_bytes_path(const DamagedRange& range);

}  // namespace castellan::log
