// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// For tests: a group coordinator whose appends are slow or fail, and which restarts from its log. A restart may keep
// or lose each append that is not committed. Owned by the test; one thread.

#pragma once

#include "coordinator/group/seeded/test_client.h"

namespace castellan::group::seeded {

class FaultyCoordinator {
 public:
  // `prng` outlives it.
  explicit FaultyCoordinator(Prng& prng) : prng_(prng), pace_(std::array{1.0, 0.6, 0.2}[prng.below(3)]) {
    if (prng.chance(0.5)) configuration_ = without_waiting();
    configuration_.standby_replicas.value = prng.between(0, 1);
    if (prng.chance(0.3)) configuration_.assignors = {"range"};
    harness_ = new_harness();
  }

  testing::Harness* operator->() const { return harness_.get(); }
  testing::Harness& operator*() const { return *harness_; }
  GroupPointer group() const { return harness_->shard.state().find("g"); }
  bool has_committed_all() const { return harness_->shard.waiting_batches() == 0; }

  // Lets the log make some progress, or fail.
  void work() {
    if (!harness_->appends.empty() && prng_.chance(pace_)) {
      if (prng_.chance(0.04)) harness_->fail_next(ErrorCode::NOT_ENOUGH_REPLICAS);
      else write_next();
    }
    if (prng_.chance(pace_)) commit();
  }

  void commit_all() {
    do {
      respond_to_share_changes(*harness_);
      while (!harness_->appends.empty()) write_next();
      commit();
    } while (!has_committed_all());
  }

  // The requests that wait get no response.
  void restart() {
    harness_->log.resize(possible_ends_[prng_.below(possible_ends_.size())]);
    auto next = new_harness();
    next->last_token = harness_->last_token;
    harness_->reload_into(*next);
    harness_ = std::move(next);
    commit();
  }

 private:
  std::unique_ptr<testing::Harness> new_harness() {
    auto harness = std::make_unique<testing::Harness>(configuration_, prng_.next());
    harness->appends_at_once = harness->commits_at_once = false;
    return harness;
  }

  void write_next() {
    harness_->write_next();
    harness_->perform();
    possible_ends_.push_back(harness_->log.size());
  }

  void commit() {
    harness_->commit();
    possible_ends_ = {harness_->log.size()};
  }

  Prng& prng_;
  double pace_;
  Configuration configuration_;
  std::unique_ptr<testing::Harness> harness_;
  std::vector<size_t> possible_ends_{0};  // of the log after a restart
};

}  // namespace castellan::group::seeded
