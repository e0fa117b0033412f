// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The leader epochs of a log that is opened. The batches overrule the checkpoint, which may be older or newer than
// they are. But a batch's checksum does not cover its epoch, and a wrong epoch makes replicas truncate committed
// records. So one batch does not overrule what other evidence confirms.
//
// An EpochEntry stands for a batch's epoch and base offset here.
//
// Owner: Recovery, on the thread that opens. Errors are the disk's.

#pragma once

#include "log/log_parts.h"
#include "log/recovery/plan.h"
#include "protocol/record/batch.h"

namespace castellan::log {

class EpochRecovery {
 public:
  EpochRecovery(LogParts& log, const Plan& plan) : log_(log), plan_(plan) {}

  // Reads the checkpoint. Without a valid one, the manifest and the batches supply the epochs.
  Result<void> load();
  const LeaderEpochCache& cache() const { return cache_; }

  // For each batch of a scan, and with nothing at the end of each segment.
  void note_scanned(const std::optional<record::BatchView>& next);
  // For the last batches after a clean shutdown, if the checkpoint may be older than they are.
  void note_tail(std::span<const EpochEntry> batches);
  // Otherwise. If the batch before it contradicts the checkpoint too, the epochs are read from the log.
  Result<void> check_last_batch(EpochEntry last);
  // Hands the epochs between those offsets to the log. Returns whether they differ from the checkpoint's.
  Result<bool> finish(int64_t start_offset, int64_t end_offset);

 private:
  Result<void> rebuild(Notice::Level level, const std::string& why);
  Result<void> check_last_batches();
  Result<void> read_from_batches(int64_t from_offset, int64_t end_offset = INT64_MAX);
  Result<void> read_before_first_entry();
  void note(EpochEntry batch);
  void drop_epochs_that_are_not_there(EpochEntry batch);
  bool falls_below_synced_epoch(EpochEntry batch, std::optional<EpochEntry> next) const;
  void report_damaged(EpochEntry batch);
  bool lacks_only_unsynced_epochs() const;

  LogParts& log_;
  const Plan& plan_;
  std::optional<LeaderEpochCache> stored_;  // none: the checkpoint is damaged
  LeaderEpochCache cache_;
  bool has_changed_ = false;
  std::optional<EpochEntry> pending_;  // the last batch of the scan, which waits for the next one
  std::optional<int32_t> confirmed_;   // the last epoch that a scanned batch had as expected
};

}  // namespace castellan::log
