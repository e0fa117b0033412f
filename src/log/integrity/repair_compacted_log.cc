// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/integrity/repair_compacted_log.h"

namespace castellan::log {

namespace {

std::vector<VerifyTask> tasks_for_sealed_segments(Log& log) {
  std::vector<VerifyTask> tasks;
  for (auto at = log.segments().begin(); log.segments().is_sealed(at); ++at)
    tasks.push_back(log.integrity().verify_whole(at));
  return tasks;
}

}  // namespace

CompactedLogRepair::CompactedLogRepair(Log& log, DamagedRange cause, uint64_t max_bytes)
    : RepairTask(log, std::move(cause), tasks_for_sealed_segments(log), log.config().segment_bytes, max_bytes) {}

Result<void> CompactedLogRepair::scan() {
  TRY(damage_, originals_.verify(damage_));
  return begin_copy();
}

// The other replica's cleaner may have removed a batch for a successor that lies behind this log's end.
RepairTask::FetchBounds CompactedLogRepair::begin_response(int64_t committed_end) {
  if (next_ < originals_.end_offset()) end_ = std::max(originals_.end_offset(), committed_end);
  return {.end = end_, .max_end = INT64_MAX};
}

Result<void> CompactedLogRepair::add_remote(BytesView batches, int64_t segment_end, int64_t committed_end) {
  // The copy could not get the successors behind this log's end.
  if (segment_end >= originals_.end_offset())
    return fail(ErrorCode::OPERATION_NOT_ATTEMPTED,
                "the log was compacted, and must first fetch beyond the remote tier");
  if (!batches.empty()) return add(batches, false, committed_end);
  improved_ |= next_damage() && next_damage()->first_offset < segment_end;
  next_ = segment_end;
  end_ = std::max(originals_.end_offset(), committed_end);
  return resume_behind_gap();
}

}  // namespace castellan::log
