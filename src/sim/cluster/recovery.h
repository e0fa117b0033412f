// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What must hold after the storm, without help from an operator: every replica is online and in sync, every client is
// served, nothing acknowledged is lost, the replicas are equal, and retention and compaction catch up.

#pragma once

#include "sim/cluster/cluster.h"
#include "sim/tiered/tier_checker.h"
#include "sim/workloads/workloads.h"

namespace castellan::sim::cluster {

// Runs until `obstacle` returns an empty string. If it does not in time, its last text is a violation of `checker`.
// `runbook` is called at the timeout. If it applies, it returns true, and the wait is repeated once.
void await(Environment& environment, std::string_view checker, const std::function<std::string()>& obstacle,
           const std::function<bool()>& runbook = nullptr);

void check_recovery(Environment& environment, Cluster& cluster, Workloads& workloads, TierChecker& tier);

}  // namespace castellan::sim::cluster
