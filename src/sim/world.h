// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A cluster of simulated nodes with everything that checks it. The nodes run the code that the server runs, the loops of quorum/
// included. After each thing that happens the node it happened to is looked at by the checkers; the first violation ends the run.
//
//   World world(seed, plan, sink);
//   world.start();
//   world.run_for(std::chrono::seconds(1));        // false once something is violated
//
// What a node must never do is a failed CHECK; here it does not end the process but is a violation as well (run.h).

#pragma once

#include <memory>
#include <vector>

#include "metadata/raft/invariants.h"
#include "sim/checkers/check_quorum.h"
#include "sim/checkers/committed.h"
#include "sim/checkers/levels.h"
#include "sim/checkers/log_matching.h"
#include "sim/checkers/monotone.h"
#include "sim/checkers/one_leader.h"
#include "sim/checkers/replies.h"
#include "sim/checkers/snapshots.h"
#include "sim/checkers/voter_history.h"
#include "sim/checkers/votes.h"
#include "sim/model_trace.h"
#include "sim/node.h"
#include "sim/trouble.h"

namespace castellan::sim {

class World {
 public:
  using Sink = std::function<void(const std::string& line)>;
  World(uint64_t seed, const Plan& plan, Sink trace);
  ~World();

  // Formats all nodes and starts them.
  void start();
  // False when something is violated.
  bool run_for(Duration time) { return run_until([] { return false; }, time), report.clean(); }
  // True once `done` holds, false when `patience` has passed or something is violated.
  bool run_until(const std::function<bool()>& done, Duration patience);

  void start_node(Node& node);
  // Within the plan's start_spread_ms.
  void start_in_any_order(Node& node);
  // From all other nodes, both ways; clients still reach it.
  void cut_off(const Node& node);
  // What a node does when its disk fails under it is to stop; that is no fault then.
  void expect_failure(int node, bool expected) { failure_expected_[node] = expected; }
  bool expects_failure(int node) const { return failure_expected_.contains(node) && failure_expected_.at(node); }

  Node& node(int id) { return *nodes.at(static_cast<size_t>(id - 1)); }
  // The one that leads the latest epoch, and knows it.
  Node* leader();
  // The one whose controller takes requests.
  Node* active();
  // Where the epoch begins that the node led last.
  int64_t leads_from(int id) const { return states_.at(static_cast<size_t>(id - 1)).leads_from; }
  // Something of interest happened to the node, for ambushes: a change of its role, or a write; it has heard of a later epoch, and done nothing in it
  // yet; or, which is rare, a snapshot is there.
  enum class Moment { change, later_epoch, snapshot };
  void on_moment(std::function<void(Node&, Moment)> told) { moment_ = std::move(told); }
  // The node, which is down, is about to lose its log. What it acknowledged may still be on its way, and counts.
  void loses_log(const Node& node);
  // It has not again what it had before that.
  bool lacks(raft::ReplicaKey replica) const { return lost_ends_.contains(replica); }
  // Votes and epochs that the replica promised are gone too.
  void loses_promises(raft::ReplicaKey replica);

  const Plan plan;
  Schedule schedule;
  Trace trace;
  Prng random;          // of nodes and network
  Report report;
  Network network;
  std::vector<std::unique_ptr<Node>> nodes;  // node i + 1 at i

  Monotone monotone;
  OneLeader one_leader;
  Votes votes;
  LogMatching log_matching;
  Replies replies;
  Committed committed;
  VoterHistory voter_history;
  Snapshots snapshots;
  ModelTrace* model_trace = nullptr;  // told of all that replicas show
  // The checkers know one history of the metadata. A node that meets another one has a checker of its own instead (other_history.h).
  std::map<int, std::function<void(Node&)>> in_other_history;
  CheckQuorum check_quorum;
  Levels levels;

 private:
  struct State {
    int life = 0;
    Epoch epoch{-1};
    Epoch led{-1};
    size_t role = 0;
    Offset high_watermark{-1};
    int64_t leads_from = 0;
    raft::Invariants invariants;
  };
  void look();
  void look_at(Node& node);
  void on_fatal(Node& node);
  bool has_durably(const raft::Voter& voter, const LogEntry& entry);

  std::vector<State> states_;
  std::set<raft::ReplicaKey> has_lost_log_;
  std::map<int, bool> failure_expected_;
  std::map<int, std::vector<std::pair<raft::ReplicaKey, LogMirror>>> lost_logs_;
  std::map<raft::ReplicaKey, raft::LogPosition> lost_ends_;  // of those logs, until the replica has as much again
  std::function<void(Node&, Moment)> moment_;
};

}  // namespace castellan::sim
