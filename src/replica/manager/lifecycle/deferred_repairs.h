// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A follower leaves the ISR for a repair. The copy of a missing prefix (replica/fetcher/missing_prefixes.h) is not
// urgent, so it waits while min.insync.replicas needs that follower in place of another one. The gap is on disk
// meanwhile. If the replica is elected, it resigns like any leader with a gap, and no replica deletes those records.
//
// Owner: Resignations. Reactor 0. A restart ends each deferral, because the replica has then left the ISR.

#pragma once

#include <functional>
#include <map>
#include <memory>

#include "replica/manager/replica_manager.h"

namespace castellan::store {

// Whether the ISR has min.insync.replicas members without this replica.
bool can_be_spared(const Partition& partition, NodeId replica);

class DeferredRepairs {
 public:
  DeferredRepairs(Context& context, ReplicaManager& partitions) : context_(context), partitions_(partitions) {}

  // The log is about to get a gap that ends at `gap_end`.
  void add(const Partition& partition, int64_t gap_end);
  void forget(const TopicIdPartition& id) { deferrals_.erase(id); }
  // False for a leader, outside the ISR, and with any damage behind the gap.
  bool contains(const Partition& partition) const;

  // The replica may resign and begin its repair.
  std::function<void(Partition& partition)> on_ended;

 private:
  struct Deferral {
    int64_t gap_end = 0;
  };
  void review_later(const Partition& partition);

  Context& context_;
  ReplicaManager& partitions_;
  std::map<TopicIdPartition, std::shared_ptr<Deferral>> deferrals_;  // Invariant: each one has exactly one timer.
};

}  // namespace castellan::store
