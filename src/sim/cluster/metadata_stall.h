// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A leader receives no metadata while its heartbeats continue, and a preferred election moves its partition. The
// checker "lease" requires that it acknowledges no record once its lease should have ended. One thread.

#pragma once

#include "sim/cluster/cluster.h"
#include "sim/workloads/clients.h"

namespace castellan::sim::cluster {

// Stalls the leader of a partition of the events topic for some seconds. Returns false if that is not possible now.
bool stall_metadata(Cluster& cluster, Clients& clients, Prng& random);

}  // namespace castellan::sim::cluster
