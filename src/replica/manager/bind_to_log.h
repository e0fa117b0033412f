// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Binds a callback to the life of one open log. That life ends when the replica goes offline, is deleted or opens its
// log again.
//
//   deadlines.add(due, bind_to_log(partitions, partition, [this](Partition& same) { update(same); }));
//
// The callback runs on reactor 0, and keeps nothing alive. The ReplicaManager outlives it.

#pragma once

#include "replica/manager/replica_manager.h"

namespace castellan::store {

// The callback passes the locked partition and its own arguments to `handler`. It does nothing once the log is gone.
template <class Handler>
auto bind_to_log(ReplicaManager& partitions, const Partition& partition, Handler handler) {
  return [&partitions, log = partition.log_id(), handler = std::move(handler)]<class... Args>(Args&&... args) {
    if (Partition* same = partitions.find_by_log_id(log)) handler(*same, std::forward<Args>(args)...);
  };
}

}  // namespace castellan::store
