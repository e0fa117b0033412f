// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Replaces all segments of a compacted log with the other replica's batches. A mix of differently compacted replicas
// would bring back deleted records, so an original batch is used only where that replica is damaged.
//
// RepairTask::begin creates it, and repair.h describes the threads and errors.

#pragma once

#include "log/integrity/repair.h"

namespace castellan::log {

class CompactedLogRepair final : public RepairTask {
 public:
  // The log's active segment is empty.
  CompactedLogRepair(Log& log, DamagedRange cause, uint64_t max_bytes);

  Result<void> scan() override;
  Result<void> add_remote(BytesView batches, int64_t segment_end, int64_t committed_end) override;
  Result<void> install() override { return install_copy(Installation::swap); }
  bool replaces(const DamagedRange& /*range*/) const override { return true; }

 private:
  bool has_same_originals(const SegmentSet& segments) const override {
    return segments.end_offset() == originals_.end_offset();
  }
  int64_t next_fetch_offset() const override { return next_; }
  FetchBounds begin_response(int64_t committed_end) override;
  // The other replica's cleaner has removed those offsets.
  Result<void> pass(int64_t /*end_offset*/, bool /*was_salvaged*/) override { return {}; }
  bool precedes(const record::BatchView& batch, int64_t offset) const override { return batch.base_offset() < offset; }
};

}  // namespace castellan::log
