// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Decides which replicas sync their records, and records in the journals which topics do not.
//
// After a crash the broker tells the controller that all other topics have lost nothing
// (doc/internals/protocols/unclean-recovery.md). So a topic that opts out keeps syncing until each journal lists it.
// It stays on that list until the broker starts again.
//
// Owner: ReplicaManager. Reactor 0.

#pragma once

#include <set>

#include "replica/manager/partitions/partition.h"

namespace castellan::store {

struct Context;
class ReplicaManager;

class SyncedTopics {
 public:
  SyncedTopics(Context& context, ReplicaManager& partitions);

  // Applies the partition's settings, which are new or have changed.
  void review(Partition& partition);
  // Has the journals record this broker epoch. Until then they describe an earlier one, which no controller accepts.
  void begin_run(int64_t broker_epoch);

 private:
  void store();
  void on_stored();

  Context& context_;
  ReplicaManager& partitions_;
  int64_t broker_epoch_ = -1;
  bool claims_ = true;  // Once it is false, the list is not kept.
  std::set<TopicId> unsynced_;
  std::set<TopicId> waiting_;  // A journal may still say that they are synced.
};

}  // namespace castellan::store
