// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The producers and consumers of one run, and the two loads that drive them.
//
// It owns the clients, the poller and the ledger. The options must outlive it. Each call blocks the program's one
// thread. An error ends the program, and so does a cluster that makes no progress for `progress_timeout`.

#pragma once

#include <deque>

#include "consumer.h"
#include "producer.h"

namespace castellan::keyed_load {

class Clients {
 public:
  // Connects, and sends one record from each producer to each partition. The brokers then know all producers and
  // fetch sessions, so the load has no such first-time costs.
  explicit Clients(const Options& options);

  // Resets the counts and latencies. Each record must be consumed, as it is after each of the other calls.
  void reset_ledger() { ledger_ = {}; }
  Ledger& ledger() { return ledger_; }

  // An open-loop load: record number N is due N / rate seconds after the start, whatever the brokers do.
  // Returns false if it stopped early, because the consumers were `max_backlog_seconds` behind.
  bool run_at_rate();

  // A closed-loop load whose requests do not depend on the brokers' speed. In a step, each pair of consumer and broker
  // gets one batch of one or two records. When all are acknowledged and consumed, each consumer commits once.
  void run_steps(size_t count);

  void close_sessions() const;

 private:
  static constexpr double max_backlog_seconds = 2;

  void offer_step();
  // Sends what is ready, and then waits for responses until `deadline` at most.
  void poll(TimePoint deadline);
  void commit();
  // Waits until each offered record is acknowledged, consumed and committed.
  void drain();

  const Options& options_;
  Topic topic_;
  Poller poller_;
  Ledger ledger_;
  Prng random_;
  std::deque<Producer> producers_;
  std::deque<Consumer> consumers_;
};

}  // namespace castellan::keyed_load
