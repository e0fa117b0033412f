// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A fetcher's response may arrive on another reactor than its own, which is reactor 0. That reactor appends the records
// of the ordinary partitions. The fetcher then takes the whole response as always, and skips those appends.
//
// Nothing depends on an append happening here: whatever is unusual about a partition is left to the fetcher.
//
// Plain functions; the reactor of `FetchReactor`.
#pragma once

#include <map>

#include "protocol/wire/messages/fetch_response.h"
#include "replica/manager/partitions/partition_access.h"
#include "system/io/channel.h"

namespace castellan::store {
class ReplicaManager;
}

namespace castellan::fetcher {

// What a fetcher needs of a reactor.
struct FetchReactor {
  store::PartitionAccess* partitions = nullptr;
  io::Channel* brokers = nullptr;
};

struct EarlyAppends {
  // The log as the append has left it.
  struct End {
    uint64_t log_number = 0;
    int32_t leader_epoch = -1;
    int64_t offset = 0;
  };
  std::map<TopicIdPartition, End> ends;
  int64_t bytes = 0;
};

// For the partitions whose store::FetchPermit names `fetcher`.
EarlyAppends append_early(store::PartitionAccess& access, store::ReplicaManager& partitions, const void* fetcher,
                          const wire::FetchResponse& response);

// Appends the records of a response to the locked partition, on the reactor that has this context.
Result<log::AppendResult> append_fetched(store::Context& context, store::Partition& partition,
                                         const wire::FetchResponse::PartitionData& data);

}  // namespace castellan::fetcher
