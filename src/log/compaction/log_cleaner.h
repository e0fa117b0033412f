// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A log's own part in its compaction: what there is to clean, and the new segments in the place of the old
// (log/compaction/cleaner.h has the task and an example).
//
// Owner: Log, on its thread. A failed swap fails the log.

#pragma once

#include "log/log_parts.h"

namespace castellan::log {

class CleanTask;
struct CleanCandidate;
struct CleanStats;

class LogCleaner {
 public:
  explicit LogCleaner(LogParts& log) : log_(log) {}

  // `checkpoint`: of cleaner-offset-checkpoint. A partition is compacted only as far as its manifest is stored.
  Result<CleanCandidate> candidate(std::optional<int64_t> checkpoint, WallTime now);
  Result<std::unique_ptr<CleanTask>> begin(const CleanCandidate& candidate, WallTime now);
  // OPERATION_NOT_ATTEMPTED when the log changed meanwhile: the task was for nothing. The owner flushes the log
  // afterwards, which stores the new segments in the manifest.
  Result<CleanStats> finish(CleanTask& task, WallTime now);
  // The same in steps, for an owner that syncs on another thread: begin_swap, a sync of the folder, and finish_swap
  // with the sync's result. One swap replaces adjacent segments. The steps repeat while the task has new segments.
  Result<void> begin_swap(CleanTask& task);
  Result<void> finish_swap(const Result<void>& synced, WallTime now);
  // Between those steps a truncation, a repair or a close would have to sync.
  bool is_swapping() const { return swap_.has_value(); }
  // Before anything else changes which segments there are.
  Result<void> finish_pending_swap();

 private:
  // Compacted segments that have their .swap names, and the base offsets of those that they replace.
  struct PendingSwap {
    std::vector<int64_t> replaced;
    std::vector<std::shared_ptr<Segment>> cleaned;
  };

  LogParts& log_;
  std::optional<PendingSwap> swap_;
};

}  // namespace castellan::log
