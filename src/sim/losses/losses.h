// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The endings in which a healthy cluster may stop serving acknowledged records (doc/internals/simulator.md#losses).
// Short producers write to topics of their own meanwhile, and the checker "kept records" judges those. The records of
// the earlier clients are on all replicas by then, so none of them may be lost. One thread, at the top level.

#pragma once

#include "sim/cluster/cluster.h"
#include "sim/workloads/workloads.h"

namespace castellan::sim::cluster {

// Runs the loss of the plan, and follows the runbooks until the cluster is healthy again.
void check_loss(Environment& environment, Cluster& cluster, Workloads& workloads, Prng random);

}  // namespace castellan::sim::cluster
