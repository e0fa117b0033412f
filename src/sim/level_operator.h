// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// An operator who raises and lowers feature levels during the storm, with and without losses. Between the changes it
// creates what lower levels cannot store, registers a broker with older software, and changes the software of nodes.
// Some downgrades are followed at once by the death of the active controller.
//
// It has its own randomness, so a seed without Trouble::levels runs as if it did not exist.

#pragma once

#include "sim/storm.h"

namespace castellan::sim {

class LevelOperator {
 public:
  LevelOperator(World& world, Storm& storm, uint64_t seed);

  void begin();
  // What a node's files still lack after the last change of a level; empty when nothing.
  std::string unfinished_files() const;

 private:
  void step();
  template <class Request>
  void send(const Request& request, int16_t version);
  void change_levels();
  void add_credentials();
  void register_or_remove_older_broker();
  void change_software();

  World& world_;
  Storm& storm_;
  Prng random_;
};

}  // namespace castellan::sim
