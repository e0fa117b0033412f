// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A power loss, and what it must not take. One thread, at the top level.

#pragma once

#include "sim/cluster/cluster.h"

namespace castellan::sim::cluster {

// The broker loses its power. In each log that is not compacted, the batches before the recovery point must still be
// intact. Those before the durable end must be intact after a replay of the journal. Repair would hide their loss from
// the other checkers.
void cut_power_and_check(Environment& environment, Cluster& cluster, BrokerMachine& broker);

}  // namespace castellan::sim::cluster
