// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What an ordinary operator does to a healthy cluster at the end of a run (doc/internals/simulator.md). Apache Kafka
// serves again after each task, so the cluster must recover without a further command. One thread, at the top level.

#pragma once

#include "sim/cluster/cluster.h"

namespace castellan::sim::cluster {

// Runs one task or none, and waits until the cluster is healthy. Returns true if the replicas must be compared again.
bool run_operator_task(Environment& environment, Cluster& cluster, Prng random);

}  // namespace castellan::sim::cluster
