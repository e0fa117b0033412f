// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a remote segment says about transactions, producers and leader epochs. Values.

#pragma once

#include "log/leader_epochs.h"
#include "log/transaction_index.h"

namespace castellan::objects {

struct SegmentIndexes {
  std::vector<log::AbortedTransaction> aborted;  // Their markers are in this segment.
  Bytes producer_snapshot;                       // at the segment's end
  std::vector<log::EpochEntry> leader_epochs;    // all up to the segment's end
  // The first offset of the oldest transaction that is open at the segment's end, or else that end. It is absent if the
  // producer snapshot is empty or damaged.
  std::optional<int64_t> stable_end;
};

}  // namespace castellan::objects
