// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Replaces the damaged bytes of one segment. The task writes a copy of the segment with other batches in their place,
// and one rename puts the copy in its place (doc/internals/formats/log-directory.md). The old file is not touched
// before the copy is on disk.
//
//   TRY(auto task, log.begin_repair(log.damaged_ranges().front(), now));
//   TRY_VOID(task->scan());
//   while (const auto offset = task->wanted()) TRY_VOID(task->add(batches_from(*offset)));   // or keep(), or drop()
//   TRY_VOID(task->finish());
//   ... if log.is_current(*task): the log is closed ...
//   TRY_VOID(task->install());                                                               // then Log::open
//
// Threads: one at a time, any. The log may be appended to meanwhile. After an error only discard() is left to do.

#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "log/log.h"
#include "log/lost_markers.h"

namespace castellan::log {

class RepairTask {
 public:
  // Finds all damage of the segment. The log may know only a part of it, or have blamed the wrong batch.
  // Without another replica it keeps every batch that may be intact.
  Result<void> scan(bool has_other_replica = true);
  // The next offset that it needs; nothing when every damaged range of the segment has been dealt with.
  std::optional<int64_t> wanted() const;
  // False when the range lacks nothing (its bytes held no offset, or deleted ones): add() takes no batches then.
  bool needs_batches() const { return *wanted() < ranges_[range_].end_offset; }
  // Batches of another replica from wanted() on; those behind the range are ignored. CORRUPT_MESSAGE when the first
  // one is damaged too. INVALID_RECORD when they do not fit this log's offsets or, with `compare_epochs`, its epochs,
  // or when they would bring back records that this replica has compacted away.
  Result<void> add(BytesView batches, bool compare_epochs);
  // wanted() cannot be had: the damaged bytes stay. It moves on by growing steps, since later batches may be intact.
  Result<void> keep();
  // The rest of the range is given up. The transaction markers that can be restored, and an empty batch, take its
  // place. Damage in later segments must have been given up before.
  Result<void> drop();
  // Copies the rest of the segment, restores commit markers, builds the indexes, and syncs the copy. There is nothing
  // to install unless improved() is true afterwards.
  Result<void> finish();
  // No Log may have the folder open. After an error or a crash the segment is the old or the new one.
  Result<void> install();
  // Removes what is left of the copy.
  void discard();

  // False when it has only kept what there was.
  bool improved() const { return improved_; }
  // The other replica lacks the offsets behind the segment's last batch too: they never had records.
  bool gap_confirmed() const { return gap_confirmed_; }
  // The other replica could not supply some offsets. Otherwise remaining() is damage that has come since scan().
  bool source_lacked_offsets() const { return source_lacked_offsets_; }
  const std::string& file() const { return source_path_; }
  int64_t base_offset() const { return base_offset_; }
  int64_t end_offset() const { return end_offset_; }
  // After finish(): the damage that the copy still has.
  const std::vector<DamagedRange>& remaining() const { return remaining_; }
  // After finish().
  const std::vector<UnknownOutcome>& unknown_outcomes() const { return unknown_outcomes_; }

 private:
  friend class Log;
  RepairTask() = default;

  Result<void> copy_bytes(uint64_t begin, uint64_t end);
  Result<void> copy_up_to(uint64_t position);
  Result<void> copy_kept_bytes();
  Result<void> complete_copy();
  Result<void> write(BytesView bytes);
  bool may_have_lost_bytes(const DamagedRange& range) const;
  Result<void> take(const record::BatchView& batch, bool compare_epochs);
  Result<void> end_range();
  Result<void> store_found_epochs();

  // --- repair_originals.cc: the batches among `batches` that the damaged bytes were. Empty if they cannot be told.
  Result<std::vector<record::BatchView>> find_originals(BytesView batches) const;

  // --- repair_markers.cc
  Result<void> pass_missing_offsets(int64_t end, bool is_given_up);
  Result<void> note_missing(int64_t end, bool is_given_up);
  Result<void> take_emptied_marker(const record::BatchView& emptied, bool compare_epochs);
  Result<void> take_recovered_markers();
  Bytes placed_at(int64_t offset, Bytes batch) const;
  Result<LostMarkers> search_markers();
  Result<void> fill_missing_offsets(const LostMarkers& lost);
  Result<void> insert(uint64_t position, BytesView bytes);

  io::FileSystem* files_ = nullptr;
  std::string directory_;
  std::weak_ptr<Segment> segment_;  // the log's: only its identity is used
  uint64_t truncations_ = 0;
  std::shared_ptr<const io::File> source_;
  std::string source_path_;
  uint64_t source_size_ = 0;
  int64_t modified_ms_ = 0;
  int64_t base_offset_ = 0;
  int64_t end_offset_ = 0;
  int64_t log_start_offset_ = 0;
  int32_t index_interval_bytes_ = 0;
  LeaderEpochCache epochs_;
  TransactionEvidence transactions_;
  std::map<int64_t, ProducerState> producers_;  // of the segment's aborted transactions
  std::vector<DamagedRange> ranges_;            // by position
  std::map<int64_t, int64_t> last_offsets_;     // of each producer that the log knows
  int64_t producers_expire_before_ = 0;

  std::shared_ptr<Segment> copy_;
  uint64_t copied_ = 0;  // of the source
  size_t range_ = 0;
  int64_t next_offset_ = 0;  // in that range
  int64_t skipped_ = 0;      // offsets from there on that could not be had
  bool took_any_ = false;    // of that range
  bool improved_ = false;
  bool source_lacked_offsets_ = false;
  bool has_transactions_ = false;
  bool may_lack_tombstones_ = false;    // or markers: the cleaner has had the time to remove later ones
  uint64_t taken_bytes_ = 0;            // of that range, without markers
  bool has_unknown_sequences_ = false;  // a producer's last batch is among those that were taken
  bool may_have_gaps_ = false;          // the log is compacted, or was
  bool ends_in_gap_ = false;
  bool gap_confirmed_ = false;
  std::vector<MissingOffsets> missing_;
  std::vector<UnknownOutcome> unknown_outcomes_;
  std::vector<DamagedRange> remaining_;
  std::vector<EpochEntry> found_epochs_;  // of batches that were taken, where the cache had an older epoch
};

}  // namespace castellan::log
