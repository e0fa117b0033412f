// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Prepares this broker's partitions for planned changes of their leader, so that these lose no record with acks=1
// (doc/internals/protocols/lease.md#planned-changes-of-the-leader).
//
// While a handover is expected, such a record is acknowledged when the ISR has it. The broker is ready when the ISR
// also has the earlier records.
//
// Owner: Broker. Reactor 0, except where noted.

#pragma once

#include <atomic>
#include <functional>
#include <vector>

#include "common/base/deadlines.h"
#include "common/base/topic_partition.h"

namespace castellan::broker {

class Broker;

class Handover {
 public:
  explicit Handover(Broker& broker) : broker_(broker) {}

  // Any reactor. A Produce request asks under its partition's lock, after its append.
  bool is_expected() const { return is_expected_; }
  // Calls `ready` when the broker is ready, or when the followers no longer make progress.
  void prepare(std::function<void()> ready);
  // Follows a new notice of the controller.
  void on_image();
  // Returns the offset of the last notice for which the broker is ready, or -1.
  int64_t confirmed_notice() const { return confirmed_notice_; }

 private:
  using LogEnds = std::vector<std::pair<TopicIdPartition, int64_t>>;

  struct Wait {
    std::function<void()> ready;
    MonotonicTime begun;
    LogEnds ends;  // that an ISR lacks
    MonotonicTime ends_taken;
    int64_t missing = INT64_MAX;  // the offsets that the slowest followers lacked at the last progress
    MonotonicTime progressed;
    MonotonicTime announced;
  };

  void expect();
  void take_log_ends(Wait& wait);
  // Removes the ends that their ISRs have reached, and returns how many offsets are still missing.
  int64_t count_missing(LogEnds& ends);
  void await_isr(Wait wait);

  Broker& broker_;
  std::atomic<bool> is_expected_ = false;
  Deadlines::Id expiry_{};
  int64_t seen_notice_ = -1;
  int64_t confirmed_notice_ = -1;
};

}  // namespace castellan::broker
