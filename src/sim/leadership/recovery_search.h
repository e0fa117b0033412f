// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Checks that a partition serves again once the faults end: with all brokers, and without each one that is down
// (doc/internals/leadership-explorer.md).
//
//   RecoverySearch search;
//   if (const auto stuck = search.check(world)) ...stuck->violation, stuck->events...
//
// It remembers the outcome of each state, so one object serves one exploration. One thread.

#pragma once

#include <unordered_map>

#include "sim/leadership/world.h"

namespace castellan::leadership {

class RecoverySearch {
 public:
  struct Stuck {
    std::string violation;
    std::vector<Event> events;  // from the checked state to the one that lasts
  };

  std::optional<Stuck> check(const World& world);

 private:
  Outcome outcome_of(World world, NodeId gone);

  std::unordered_map<std::string, Outcome> outcomes_;  // by the key of a state, followed by the broker that is gone
};

}  // namespace castellan::leadership
