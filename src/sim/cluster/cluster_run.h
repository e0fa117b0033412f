// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One seed of the whole cluster: the quorum, brokers, all kinds of clients, a storm, and the recovery after it.

#pragma once

#include "sim/run.h"

namespace castellan::sim::cluster {

Outcome run_cluster(const Options& options);
Plan plan_of(const Options& options);

}  // namespace castellan::sim::cluster
