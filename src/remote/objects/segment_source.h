// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A local segment that is to be uploaded. Values.

#pragma once

#include <atomic>

#include "common/base/uuid.h"
#include "log/leader_epochs.h"
#include "log/transaction_index.h"

namespace castellan::objects {

struct SegmentSource {
  std::shared_ptr<const io::File> file;  // a sealed segment
  uint64_t position = 0;                 // of RemoteSegment::start_offset in the file
  uint64_t size = 0;                     // from there to the end
  std::optional<uint32_t> digest;        // log::extend_digest of all batches, if it is known
  bool may_have_gaps = false;            // The log was compacted.
  int32_t index_interval_bytes = 4096;
  Bytes producer_snapshot;                     // the bytes of the file at the segment's end
  std::vector<log::EpochEntry> leader_epochs;  // all up to the segment's end
  std::vector<log::AbortedTransaction> aborted;
  std::shared_ptr<const std::atomic<bool>> cancelled;  // It may be null.
  Uuid lineage;                                        // The writer's guard sets it.
};

}  // namespace castellan::objects
