// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A power loss, and what it must not take. One thread.

#pragma once

#include "sim/cluster/cluster.h"

namespace castellan::sim::cluster {

// The broker loses its power. In each log that is not compacted, the batches before the recovery point must still be
// intact. Those before the durable end must be intact after a replay of the journal. Repair would hide their loss from
// the other checkers.
void cut_power_and_check(Environment& environment, Cluster& cluster, BrokerMachine& broker);

// Checks the same for one replica in a copy of what its directory has synced.
// The journal of that copy must have no truncated records, and must not continue a log that another program has
// changed.
void check_as_if_power_failed(Environment& environment, Cluster& cluster, BrokerMachine& broker,
                              const TopicPartition& name);

// Checks a replica whose `folder` is about to be deleted. If a move does that, its copy must have synced all batches
// before the durable end, because the old directory may fail next. The broker's code may be on the stack.
void check_copy_of_move(Environment& environment, Cluster& cluster, BrokerMachine& broker, const std::string& folder);

}  // namespace castellan::sim::cluster
