// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// More disks are lost than a majority can spare, and an operator goes on with what is left, by the code of `castellan
// quorum compare` and `recover`. What goes wrong is a violation in the world's report.

#pragma once

#include "sim/clients.h"

namespace castellan::sim {

// In a calm world with a leader. The disks go while clients write, and some of their nodes come back with empty ones;
// from then on nobody may lead. False when there is nothing to recover from.
bool lose_majority(World& world, Clients& clients);

// Stops the controllers, makes the one with the longest log the only voter, and starts all nodes. Returns how many
// committed records are given up: the checkers forget those, and no others.
int64_t recover_quorum(World& world);

}  // namespace castellan::sim
