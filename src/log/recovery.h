// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Opening a log: leftovers of a crash are put right, then what the files say is taken, checked or rebuilt;
// doc/internals/formats/log-directory.md has what each kind of damage ends in.
//
//   leftovers -> segments -> epochs -> the end of the log, or all behind the recovery point -> producers -> start and
//   high watermark
//
// The rule for bytes that are no batch: when nothing good follows them in the last segment they are a torn write and
// are truncated, with a notice; when something good follows, or when they lie below the recovery point (what was synced
// once cannot tear), they are damage: nothing behind is dropped and the range is known.
//
// Used by Log::open alone, on the thread that opens. After an error the log is of no use, and opening it again is safe.

#pragma once

#include "log/folder_evidence.h"
#include "log/log.h"
#include "log/segment.h"

namespace castellan::log {

class Recovery {
 public:
  Recovery(Log& log, OpenOptions options) : log_(log), options_(std::move(options)) {}

  Result<void> run();

 private:
  Result<void> open_segments();
  Result<void> check_for_lost_files();
  Result<void> add_lost_segments(int64_t known_start);
  Result<void> check_transaction_index(int64_t base);
  Result<void> add_segment(int64_t base);
  Result<void> place_positions();
  Result<void> load_marked_boundaries();
  Result<void> go_on_at_known_end();

  // --- recovery_epochs.cc. An EpochEntry stands for a batch's epoch and base offset.
  // Of the scan of one segment.
  struct ScannedEpochs {
    std::optional<EpochEntry> pending;  // the last batch, which waits for the next one
    std::optional<int32_t> confirmed;   // the last epoch that a batch had as expected
  };
  Result<void> load_epochs();
  Result<void> read_epochs_from_batches();
  void note_epoch(EpochEntry batch);
  void drop_epochs_that_are_not_there(EpochEntry batch);
  Result<void> restore_epochs_if_one_batch_differs(const LeaderEpochCache& stored);
  // `next` is empty at the segment's end.
  void note_scanned_epoch(ScannedEpochs& scanned, const std::optional<record::BatchView>& next);
  bool falls_below_synced_epoch(EpochEntry batch, std::optional<EpochEntry> next) const;
  void report_damaged_epoch(EpochEntry batch);

  // --- recovery_scan.cc
  static BatchPlace place_of(const SegmentScanner& scanner, const record::BatchView& batch);
  Result<std::optional<OffsetIndex::Entry>> trusted_index_end(Segment& segment);
  Result<SegmentScanner> tail_scanner(const Segment& segment, const io::File& file, uint64_t position) const;
  Result<void> walk_tail();
  void note_last_batch(const record::BatchView& batch, int64_t expected_offset);
  Result<void> scan_unsynced();
  Result<void> check_cancelled() const;
  // Returns the offset behind the segment's last intact batch.
  Result<int64_t> find_damage(Log::SegmentMap::iterator at);
  Result<void> check_marked_segments();
  Result<void> store_aborted(Segment& segment, std::vector<AbortedTransaction> scanned) const;
  Result<void> scan(Log::SegmentMap::iterator at);
  bool file_confirms_epoch_start(const record::BatchView& batch) const;
  void note_unconfirmed(SegmentBoundary boundary);
  Result<void> settle(Log::SegmentMap::iterator last, const std::vector<BadBytes>& bad, int64_t next_offset);

  // --- recovery_producers.cc
  Result<void> replay_up_to(Log::SegmentMap::iterator first);
  Result<void> end_transactions_without_batches(int64_t end);
  Result<void> replay_segment(Log::SegmentMap::iterator at, int64_t from_offset);
  void replay(const record::BatchView& batch, std::vector<AbortedTransaction>* aborted);
  Result<void> replay_missing(Segment& segment, const SegmentScanner& scanner,
                              const std::optional<record::BatchView>& next, std::vector<AbortedTransaction>* aborted);
  Result<int64_t> load_snapshot(int64_t limit);
  Result<void> finish_producers();

  friend class Log;

  Log& log_;
  OpenOptions options_;
  FolderEvidence evidence_;
  std::set<int64_t> rescan_marks_;            // by base offset
  std::set<int64_t> damage_marks_;            // likewise
  std::vector<int64_t> transaction_indexes_;  // by base offset
  std::set<int64_t> unconfirmed_;             // boundaries, by the base offsets of the segments behind them
  std::optional<int64_t> filled_;             // where the log ended before it was continued at known_end
  int64_t scan_from_ = INT64_MAX;
  bool epochs_changed_ = false;
  bool cut_ = false;
  int64_t replayed_end_ = 0;     // of the last batch
  int64_t missed_end_ = -1;      // of the last offsets that the replay has passed over
  int32_t scanned_epoch_ = -1;   // of the last batch
  std::vector<int64_t> damage_;  // the segment of each of bad_
  std::vector<BadBytes> bad_;
  std::map<int64_t, int64_t> scanned_ends_;  // of sealed segments that end with a good batch
  std::optional<SegmentBoundary> gap_before_last_batch_;
};

}  // namespace castellan::log
