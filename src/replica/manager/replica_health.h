// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What is wrong with this broker's replica of a partition, and whether it should therefore resign: give up the
// leadership and its place in the ISR (doc/internals/protocols/replication.md). Values only; Partitions acts on them.

#pragma once

#include <map>
#include <span>
#include <vector>

#include "common/base/ids.h"
#include "common/base/time.h"
#include "log/log.h"

namespace castellan::store {

struct ReplicaHealth {
  // A write was refused for lack of space or descriptors, and none has succeeded since.
  bool cannot_write = false;
  // A recovery has lost records that other replicas have. It lasts until this replica has caught up.
  bool incomplete = false;
  // For each broker, the offset below which that broker could not supply what is damaged here.
  // It counts for one registration of that broker: after a restart it may have been salvaged or restored.
  struct Tried {
    int64_t below = 0;
    int64_t broker_epoch = -1;
  };
  std::map<NodeId, Tried> repair_tried;
  // The lowest log end of each follower in this leader epoch, since this replica has damage. What a follower has behind
  // that offset is a copy of this log (gap_copying.h).
  std::map<NodeId, int64_t> follower_ends;
  // Repairs in a row that ended for another reason.
  int repairs_postponed = 0;
  MonotonicTime next_repair_at{INT64_MIN};

  // The controller was told, or is about to be told, that the replica's directory is lost.
  bool resigned = false;
  int32_t resigned_in_partition_epoch = -1;
  MonotonicTime resigned_at{INT64_MIN};
  int resignations_in_a_row = 0;  // for a lack of space, each soon after the last
  bool waits_for_space = false;   // a timer looks at the disk

  // The first damaged range that `source` was not asked for; null when there is none.
  const log::DamagedRange* repairable_from(NodeId source, std::span<const log::DamagedRange> damage) const;
};

// The partition as the metadata has it.
struct ReplicaSet {
  NodeId self;
  NodeId leader = no_node;
  std::span<const NodeId> isr;
  size_t replicas = 0;
  bool unclean_election = false;
};

bool should_resign(const ReplicaHealth& health, std::span<const log::DamagedRange> damage, const ReplicaSet& set);

}  // namespace castellan::store
