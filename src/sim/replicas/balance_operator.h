// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// An operator who runs commands like `castellan balance drain`, beside the controller's balancer and other operators.
// It makes its decisions with the tool's libraries. Its requests arrive at once, and each step is atomic. One thread.

#pragma once

#include "metadata/balance/own_moves.h"
#include "sim/replicas/balance_checker.h"
#include "sim/replicas/broker_host.h"

namespace castellan::sim {

class BalanceOperator {
 public:
  struct World {
    Schedule& schedule;
    ControllerHost& controller;
    const std::vector<std::unique_ptr<BrokerHost>>& brokers;
    const BalancePlan& plan;
    BalanceChecker& checker;
    const Trace& trace;
  };

  // `number` is positive, and is the owner of its moves.
  BalanceOperator(World world, int number);

  // Moves the replicas off that broker. A command that is still running is killed first, and the new one resumes it.
  void drain(int32_t broker);
  // Ctrl-C.
  void interrupt();
  // `castellan balance cancel`.
  void cancel_all();

 private:
  void poll();
  void step();
  balance::Observation observe() const;
  image::PartitionKey key_of(const TopicPartition& name) const;
  void cancel(const TopicPartition& name, const balance::ObservedPartition& move, int actor);
  bool reassign(const TopicPartition& name, std::optional<balance::BrokerIds> replicas, int actor);
  void write_throttles();
  void alter(int8_t type, const std::string& name, const balance::SettingChanges& changes);

  World world_;
  int number_;
  balance::Settings settings_;
  balance::Model model_;
  std::unique_ptr<balance::Schedule> schedule_;  // while a command runs
  balance::OwnMoves own_;
};

}  // namespace castellan::sim
