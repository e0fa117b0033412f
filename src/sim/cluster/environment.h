// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What all parts of one run of the whole cluster share: time, network, plan, report and counts. One thread.
//
// A background task can let the rest of the world run between two of its file operations (interleave). Its stack is
// then below whatever happens, so no process may end meanwhile: such work goes through `at_top_level`.

#pragma once

#include <deque>

#include "sim/checkers/report.h"
#include "sim/cluster/coverage.h"
#include "sim/cluster/flipped_headers.h"
#include "sim/cluster/segment_writes.h"
#include "sim/network.h"
#include "sim/tiered/bucket.h"

namespace castellan::sim::cluster {

class Environment {
 public:
  Environment(uint64_t seed, Plan plan, std::function<void(const std::string&)> sink);

  // Runs `work` after the delay, when no simulated code is on the stack.
  void at_top_level(Duration delay, std::function<void()> work);
  // Lets everything else run for that time. False if another task is doing so already.
  bool interleave(Duration time);
  bool can_interleave() const { return !interleaving_; }
  // True when `done` holds. False after the timeout, or at a violation. `done` is evaluated every 20 ms.
  bool run_until(const std::function<bool()>& done, Duration timeout);
  void run_for(Duration time);
  // Starts to fill `log_lines`. Until then the brokers format their lines only for a trace.
  void record_log_lines();
  int64_t wall_ms() const { return SkewedClock(schedule.now_source(), 0).wall().milliseconds; }

  const Plan plan;
  Schedule schedule;
  Trace trace;
  Prng random;  // the nodes and the network use it
  Report report;
  Network network;
  Coverage coverage;
  SegmentWrites segment_writes;
  FlippedHeaders flipped_headers;
  Bucket bucket;
  int log_start_failures = 0;            // failures of the brokers' operations on that checkpoint
  bool calm = false;                     // the storm has ended
  int running_broker = 0;                // whose code runs now, for its lines in the trace
  std::map<int, std::string> log_lines;  // by broker
  // The controllers have lost metadata, so a node may exit because its log contradicts the leader's.
  bool has_two_histories = false;
  // A broker is about to rename a file or a folder of its log directories. Its code is on the stack.
  std::function<void(int broker, const std::string& from, const std::string& to)> before_rename;

 private:
  bool run_one(MonotonicTime until);

  std::deque<std::function<void()>> top_level_work_;
  bool interleaving_ = false;
};

}  // namespace castellan::sim::cluster
