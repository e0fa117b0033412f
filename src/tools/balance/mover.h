// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Runs the moves of a plan as reassignments: throttled, and a limited number for each broker at a time.
// balance::Executor and balance::OwnMoves make the decisions.
// Blocks. Errors are the cluster's, or a refusal: after Ctrl-C, the timeout, someone else's cancellation, or a stall.

#pragma once

#include "metadata/balance/own_moves.h"
#include "tools/balance/observer.h"
#include "tools/balance/safety.h"
#include "tools/balance/throttles.h"

namespace castellan::cli::balancer {

// The bytes that are left, and the time that they will take at the average rate so far.
class Estimate {
 public:
  std::string text(int64_t bytes_left, std::chrono::steady_clock::time_point now = std::chrono::steady_clock::now());

 private:
  std::chrono::steady_clock::time_point begun_;
  std::optional<int64_t> bytes_at_first_;
};

class Mover {
 public:
  explicit Mover(Session& session) : session_(session), throttles_(session), own_(session.owner()) {}

  // Takes over the reassignments that an earlier run of this command has left, so that they get this run's throttle.
  Result<void> adopt(const Survey& survey);
  bool has_moves() const { return !own_.empty(); }
  // Returns when these moves, the adopted ones and those of the sorted `awaited` have ended. It skips a move whose
  // partition has changed since the survey, so the caller plans again.
  Result<void> run(const Survey& survey, std::vector<balance::Move> moves, const Partitions& awaited);
  // Cancels its moves that still run, and removes the throttles that are no longer needed.
  Result<void> end();

  // Keeps the next plan from repeating a move that was stopped.
  void avoid_failed_receivers(Survey& survey) const;
  // A line for each move that was stopped.
  const Names& failures() const { return failures_; }
  // Those of all moves that it has started or taken over.
  const NewReplicas& new_replicas() const { return new_replicas_; }
  size_t finished() const { return finished_; }
  int64_t copied_bytes() const { return copied_bytes_; }

 private:
  // Returns whether there is still something to wait for.
  Result<bool> step(const Reassignments& running, const Partitions& awaited);
  Result<void> follow(const balance::Observation& observation, MonotonicTime now);
  Result<void> stop(const std::vector<balance::Obstacle>& obstacles, const balance::Observation& observation);
  Result<void> start(const std::vector<balance::Move>& wave, const balance::Executor& executor,
                     const balance::Observation& observation);
  void report_waits(const balance::Executor& executor, const balance::Observation& observation,
                    const Partitions& awaited);
  Result<void> check_progress(size_t running, MonotonicTime now);

  Session& session_;
  Throttles throttles_;
  balance::OwnMoves own_;
  std::map<Partition, Ids> failed_receivers_;
  Names failures_;
  NewReplicas new_replicas_;
  size_t finished_ = 0;
  int64_t copied_bytes_ = 0;
  // These are set during run().
  const Survey* survey_ = nullptr;
  std::unique_ptr<balance::Schedule> schedule_;
  Estimate estimate_;
  client::Deadline next_step_ = client::Deadline::in({});
};

// Cancels reassignments. It refuses those that would leave a partition with too few in-sync replicas.
Result<void> cancel_reassignments(Session& session, const ObservedPartitions& reassignments);

}  // namespace castellan::cli::balancer
