// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Chooses the leader of a partition of which no available replica is known to be complete, by comparing the replicas'
// logs: the unclean recovery of KIP-966. doc/internals/protocols/unclean-recovery.md has the rules as a table.
// It also chooses if the ELR is unverified (partition_change.h). Only the logs of running brokers count then.
//
//   const Verdict verdict = compare_logs({.candidates = ..., .last_leader = NodeId{3}, .waited = 2s, .timeout = 30s});
//   if (verdict.action == Verdict::Action::elect) ...verdict.broker leads...
//
// Pure. unclean_recovery.h collects the input.

#pragma once

#include <vector>

#include "common/base/ids.h"
#include "common/base/time.h"
#include "metadata/controller/reported_log.h"

namespace castellan::controller {

// What the controller knows of one replica in the partition's current leader epoch.
struct Candidate {
  enum class State : uint8_t {
    absent,    // its broker sends no heartbeats, or its log is offline
    pending,   // its broker sends heartbeats, and has not reported this log yet
    silent,    // its broker cannot report: it is Apache Kafka's
    replaced,  // it has lost its folder, as on a new disk
    reported,  // `log` is its report
  };

  NodeId id;
  State state = State::absent;
  ReportedLog log;
  bool is_damaged = false;
  bool is_electable = false;     // its broker is unfenced, and can serve the replica
  bool is_unregistered = false;  // an operator has taken its broker out of the cluster
  bool is_restarting = false;    // another process of its broker has tried to register, so the report may be outdated
  bool is_in_unverified_elr = false;
  bool is_down = false;      // its broker has no session
  bool is_expected = false;  // it is absent, but a heartbeat or the assignment of its directory is due
};

enum class RecoveryMode : uint8_t {
  safe,     // unclean.leader.election.enable=false
  unclean,  // unclean.leader.election.enable=true
  forced,   // an operator has requested an unclean election
};

struct Comparison {
  std::vector<Candidate> candidates;  // in the order of the replicas
  NodeId last_leader = no_node;       // no_node if it is not known
  int32_t leader_epoch = -1;          // the present one, which has no leader
  RecoveryMode mode = RecoveryMode::safe;
  Duration waited{};   // for how long the verdict has been wait_until_timeout
  Duration timeout{};  // castellan.unclean.recovery.timeout.ms
};

struct Verdict {
  enum class Action : uint8_t {
    elect,
    wait_until_timeout,
    wait,
    wait_for_operator,  // `broker` may have committed records that the best log lacks
  };

  Action action = Action::wait;
  NodeId broker = no_node;   // the new leader, or one of the replicas to wait for
  bool is_clean = false;     // The new leader has the whole log of a member of the ELR.
  bool refutes_elr = false;  // Its high watermark shows that a member lacks committed records.

  friend bool operator==(const Verdict&, const Verdict&) = default;
};

// An unclean election waits so long for reports.
inline constexpr std::chrono::seconds unclean_election_wait{5};
// A broker that is recovering its logs gets so many timeouts.
inline constexpr int timeouts_for_pending_report = 10;

Verdict compare_logs(const Comparison& comparison);

}  // namespace castellan::controller
