// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The range of a log that a share fetch may acquire from: where its batches lie, and which offsets they have.
//
// On the log's thread, inside store::look_up_without_waiting: what is cold is asked for, the records too.

#pragma once

#include "coordinator/share/share_partition.h"
#include "log/log.h"
#include "protocol/wire/records.h"
#include "replica/manager/remote_tier.h"

namespace castellan::share_fetch {

struct BatchRange {
  log::FetchData data;  // may reach beyond the batches
  std::vector<share::LogBatch> batches;
  std::vector<uint64_t> positions;    // the start of each batch, and the end of the last
  int64_t available = 0;              // records in them that nobody holds or is done with
  bool is_final = false;              // waiting would add nothing to it
  bool is_local = true;               // `data` is not from a remote segment
  std::optional<Error> remote_error;  // The remote tier has failed, or is still loading the batches.

  int64_t bytes() const { return batches.empty() ? 0 : static_cast<int64_t>(positions.back() - positions.front()); }
  // The batches from the first to the last of `acquired`, which is not empty.
  Result<wire::Records> records_of(std::span<const share::Acquired> acquired, bool may_copy = true) const;
};

struct BatchRangeLimits {
  int64_t records = 0;
  uint32_t bytes = 0;
  bool one_batch_at_least = false;
  bool read_committed = false;
  std::optional<WallTime> now;                                                         // see log::Log::read
  std::function<Result<store::RemoteRecords>(const store::RemoteFetch&)> read_remote;  // for a tiered log
};

// Errors are the log's.
Result<BatchRange> read_batch_range(log::Log& log, const share::SharePartition& partition,
                                    const BatchRangeLimits& limits);

}  // namespace castellan::share_fetch
