// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The balancer's planner (doc/internals/protocols/balancing.md). A model goes in, and ordered moves come out.
// The same model gives the same plan, and the plan for the result of a plan is empty. Pure.
//
//   const Plan plan = plan_rebalance(model, {});
//   for (const Move& move : plan.moves) reassign(model.partitions[move.partition], move.replicas);

#pragma once

#include <optional>

#include "metadata/balance/model.h"

namespace castellan::balance {

// In the order of their rank. A later rule never undoes an earlier one.
enum class Rule : uint8_t { evacuate, replication_factor, racks, disks, spread, leaders };

struct Move {
  uint32_t partition = 0;  // an index into Model::partitions
  BrokerIds replicas;
  Rule rule = Rule::evacuate;  // the first one that has changed the partition
};

// Why a rule is not met after the plan.
struct Problem {
  enum class Kind : uint8_t {
    too_few_brokers,
    no_room,
    loses_rack,
    stops_writes,
    below_min_isr,
    no_leader,
    none_in_sync,
    no_room_in_rack,
    disk_over_limit,
    rack_missing,
    broker_fenced,
  };

  Kind kind = Kind::too_few_brokers;
  uint32_t subject = 0;  // the index of a broker or of a partition

  // Such a problem remains until the operator acts.
  bool is_impossible() const { return kind <= Kind::below_min_isr; }
  bool is_of_broker() const { return kind >= Kind::disk_over_limit; }
};

struct Plan {
  std::vector<Move> moves;  // the most urgent first
  std::vector<Problem> problems;
  // The largest relative distance of a broker's bytes or replicas from their target. Only a rebalance sets it.
  double deviation = 0;
};

// No plan changes a partition that is moving. The caller plans again when the reassignment has ended.
// `last` is the last rule that applies: evacuate, disks or leaders.
Plan plan_rebalance(const Model& model, const Settings& settings, Rule last = Rule::leaders);
// Moves only the partitions that have a replica on one of these brokers. They must be leaving.
Plan plan_drain(const Model& model, const Settings& settings, const BrokerIds& brokers);
// `topics` says for each topic of the model whether it is changed.
Plan plan_replication_factor(const Model& model, const Settings& settings, const std::vector<bool>& topics,
                             size_t factor);

// One line for each kind, with the first subjects and the remedy.
std::vector<std::string> describe(const Model& model, const Settings& settings, const std::vector<Problem>& problems);
// "a, b and 7 more".
std::string first_names(const std::vector<std::string>& names);
std::string_view rule_name(Rule rule);

}  // namespace castellan::balance
