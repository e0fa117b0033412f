// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Runs the moves of a plan as reassignments: throttled, and a limited number for each broker at a time.
// Blocks. Errors are the cluster's, or the session's refusal after Ctrl-C or the timeout.

#pragma once

#include "metadata/balance/schedule.h"
#include "tools/balance/survey.h"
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
  explicit Mover(Session& session) : session_(session), throttles_(session) {}

  // Takes over the reassignments that an earlier command has left, so that they get this command's throttle.
  Result<void> adopt(const Survey& survey);
  bool has_moves() const { return !own_.empty(); }
  // Returns when these moves, the adopted ones and those of the sorted `awaited` have ended. It skips a move whose
  // partition has changed since the survey, so the caller plans again.
  Result<void> run(const Survey& survey, std::vector<balance::Move> moves, const Partitions& awaited);
  // Cancels its moves that still run, and removes the throttles that are no longer needed.
  Result<void> end();

  size_t started() const { return started_; }
  int64_t started_bytes() const { return started_bytes_; }

 private:
  struct OwnMove {
    ThrottledMove throttled;
    int64_t bytes = 0;                  // of one replica
    std::optional<balance::Move> move;  // none if it was adopted
    std::optional<std::chrono::steady_clock::time_point> measured_at;
  };

  Result<std::vector<balance::Move>> next_wave(const Reassignments& running, const Partitions& awaited);
  Result<void> measure_writes();
  Result<void> start(const std::vector<balance::Move>& wave);
  Result<void> update_throttles();
  void show_progress(const Reassignments& running);

  Session& session_;
  Throttles throttles_;
  std::map<Partition, OwnMove> own_;
  size_t started_ = 0;
  int64_t started_bytes_ = 0;
  // These are set during run().
  const Survey* survey_ = nullptr;
  std::optional<balance::Schedule> schedule_;
  Estimate estimate_;
  client::Deadline next_measurement_ = client::Deadline::in({});
  bool is_copying_ = false;  // Some reassignment has a running receiver.
  Ids waited_for_;           // the fenced brokers that moves wait for
};

// Cancels reassignments. It refuses those that would leave a partition with too few in-sync replicas.
Result<void> cancel_reassignments(Session& session, const Reassignments& reassignments);

}  // namespace castellan::cli::balancer
