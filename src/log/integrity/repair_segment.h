// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Repairs one segment. It fetches only the damaged offsets, and copies the intact batches from the original.
//
// RepairTask::begin creates it, and repair.h describes the threads and errors.

#pragma once

#include "log/integrity/repair.h"
#include "log/integrity/repair_evidence.h"

namespace castellan::log {

class SegmentRepair final : public RepairTask {
 public:
  struct Options {
    std::optional<uint32_t> digest;  // If it is set, the copy is installed only with a proof (repair_evidence.h).
    bool is_compacted = false;
    uint64_t roll_bytes = INT32_MAX;
    uint64_t max_bytes = UINT64_MAX;
  };

  SegmentRepair(Log& log, SegmentSet::Iterator segment, DamagedRange cause, WallTime now, const Options& options);

  Result<void> scan() override;
  Result<void> add_remote(BytesView batches, int64_t segment_end, int64_t committed_end) override;
  Result<void> keep() override;
  Result<void> finish() override;
  Result<void> install() override;
  bool may_widen() const override { return evidence_.is_compacted; }
  bool accepted_gap() const override { return accepted_gap_; }
  bool replaces(const DamagedRange& range) const override { return range.file == file(); }

 private:
  bool has_same_originals(const SegmentSet& segments) const override;
  int64_t next_fetch_offset() const override { return next_damage() ? next_damage()->first_offset : end_; }
  FetchBounds begin_response(int64_t committed_end) override;
  Result<void> pass(int64_t end_offset, bool was_salvaged) override;
  bool precedes(const record::BatchView& batch, int64_t offset) const override;
  void on_original_copied(const record::BatchView& batch) override;
  void on_fetched_copied(const record::BatchView& batch) override;

  const std::optional<uint32_t> digest_;
  RepairEvidence evidence_;
  int32_t last_header_epoch_ = -1;  // Unlike last_epoch(), it is also known below the log start.
  bool accepted_gap_ = false;

  const int64_t producers_expire_before_;
  std::map<int64_t, int64_t> last_offsets_;  // of each producer that the log knows
  bool needs_rescan_ = false;                // A replay has missed what the producers' states need.
};

}  // namespace castellan::log
