// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Visits every state that a partition can reach within small bounds, breadth first, and checks each one
// (doc/internals/leadership-explorer.md).
//
//   const Exploration result = explore({.budget = {.records = 2, .lost_disks = 1}});
//   result.violation, result.trace    // the broken promise, and a shortest way to it
//
// One exploration at a time. A failed CHECK ends the process.

#pragma once

#include "sim/leadership/world.h"

namespace castellan::leadership {

struct Exploration {
  size_t states = 0;
  std::string violation;  // empty if all states keep all promises
  std::string trace;      // one line for each event
};

Exploration explore(const Bounds& bounds);

}  // namespace castellan::leadership
