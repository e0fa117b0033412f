// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Rebuilds the producers' states of a log that is opened or truncated, from a snapshot and the batches behind it.
//
// The log's thread, or the one that opens it. Errors are the disk's, or OPERATION_NOT_ATTEMPTED after a cancellation.

#pragma once

#include "log/log_parts.h"
#include "log/segment_scan.h"

namespace castellan::log {

// Takes a batch into the producers' states. Returns the entry for the transaction index if it aborts a transaction.
std::optional<AbortedTransaction> replay_batch(ProducerStates& producers, const record::BatchView& batch);

class ProducerReplay {
 public:
  // Bad bytes at the end of the active segment may stand for the offsets up to `known_end`.
  ProducerReplay(LogParts& log, WallTime now, int64_t known_end, const std::atomic<bool>* cancelled = nullptr)
      : log_(log), now_(now), known_end_(known_end), cancelled_(cancelled) {}

  // Replays up to the log's end. If the caller has found the tail intact, a snapshot at the end needs no read of it.
  Result<void> replay_all(bool is_tail_intact = false);
  // Replays up to that segment. After a repair the snapshot may be old, and its open transactions are checked.
  Result<void> replay_up_to(SegmentSet::Iterator first, bool is_repaired);

  // --- for a scan that reads the segments from there on itself
  // `aborted` has the segment's transactions that ended before `offset`.
  void begin_segment(int64_t offset, std::vector<AbortedTransaction> aborted = {});
  // For each result of scanner.next().
  Result<void> take(Segment& segment, const SegmentScanner& scanner, const std::optional<record::BatchView>& next);
  // Rewrites the segment's transaction index if it differs, or if `always` is set. `repaired` has base offsets.
  Result<void> end_segment(Segment& segment, const std::set<int64_t>& repaired, bool always);

  Result<void> check_cancelled() const;

 private:
  Result<int64_t> load_snapshot(int64_t limit);
  Result<void> end_transactions_without_batches(int64_t end);
  Result<void> replay_segment(SegmentSet::Iterator at, int64_t from_offset);
  Result<void> replay_missing(Segment& segment, const SegmentScanner& scanner,
                              const std::optional<record::BatchView>& next);

  LogParts& log_;
  WallTime now_;
  int64_t known_end_;
  const std::atomic<bool>* cancelled_;
  int64_t replayed_end_ = 0;                 // the end of the last batch
  int64_t missed_end_ = -1;                  // the end of the last offsets that the replay has passed over
  std::vector<AbortedTransaction> aborted_;  // those of the current segment
};

}  // namespace castellan::log
