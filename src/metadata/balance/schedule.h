// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Decides which moves of a plan start next. A broker receives a limited number of replicas at a time, and sends twice
// as many. A move also waits until the moves that make room for it have ended. Pure. The model must outlive it.

#pragma once

#include <functional>
#include <span>

#include "metadata/balance/planner.h"

namespace castellan::balance {

// A reassignment in flight, also one that the balancer has not started.
struct Transfer {
  int32_t sender = -1;
  BrokerIds receivers;
};

class Schedule {
 public:
  // One request may change 10,000 partitions.
  static constexpr size_t max_moves_per_wave = 2000;

  Schedule(const Model& model, const Settings& settings, std::vector<Move> moves);

  const Model& model() const { return model_; }
  const std::vector<Move>& waiting() const { return waiting_; }
  // The bytes that the waiting moves will copy.
  int64_t waiting_bytes() const { return waiting_bytes_; }

  // Removes and returns the moves that start now. `may_start` is asked only for those that are within all limits.
  std::vector<Move> take_wave(std::span<const Transfer> running, const std::function<bool(const Move&)>& may_start);
  // One of these ends each move that take_wave has returned.
  void on_finished(const Move& move);
  void on_abandoned(const Move& move);

 private:
  void release(const Move& move, const BrokerIds& brokers);

  const Model& model_;
  int max_moves_;
  std::vector<Move> waiting_;
  int64_t waiting_bytes_ = 0;
  std::vector<int64_t> room_;  // by broker
};

// A cancellation removes the new replicas, also those that are in sync. It is safe if it leaves an in-sync replica,
// and does not take the ISR below its minimum or further below it.
bool is_safe_to_cancel(const BrokerIds& replicas, const BrokerIds& adding, const BrokerIds& isr, size_t min_isr);

// The bytes that a move copies.
int64_t copied_bytes(const Model& model, const Move& move);

}  // namespace castellan::balance
