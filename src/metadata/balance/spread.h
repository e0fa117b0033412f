// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Rules 4 and 5 of the planner. Each does nothing while all brokers are within the threshold of their targets, or
// within one partition. Each step lowers the sum of the squared relative deviations, so both end. Pure.

#pragma once

#include "metadata/balance/targets.h"

namespace castellan::balance {

// Moves replicas until bytes and replica counts are even.
void spread_replicas(Placement& placement, const Targets& targets);
// Changes preferred replicas until leader counts and leader traffic are even.
void spread_leaders(Placement& placement);

}  // namespace castellan::balance
