// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// How many reactors get work while they wait for CPUs (doc/internals/decisions/0002-reactors.md).
//
// A reactor that waits for a CPU holds up its connections for a time slice of the kernel, which takes milliseconds. If
// fewer reactors could use the same CPU time, the limit tries that number, and keeps it if they really get that time.
//
//   unlimited --contended for three periods--> trial --the CPU time stays--> limited --hold time over--> unlimited
//                                                    --the CPU time falls--> unlimited, without a trial for the hold
//                                                    time
//
// Pure. Owner: ReactorBalancer.

#pragma once

#include <cstdint>
#include <span>

#include "common/base/time.h"

namespace castellan::io {

class ReactorLimit {
 public:
  static constexpr std::chrono::milliseconds period{120};
  static constexpr std::chrono::seconds hold_time{5};

  // Shares of the last period.
  struct Usage {
    double running = 0;
    double waiting = 0;  // for a CPU
  };

  // Only the reactors below this number get work.
  size_t value() const { return limit_; }
  // After each period, with an entry for each reactor.
  void update(std::span<const Usage> reactors, MonotonicTime now);

 private:
  size_t limit_ = SIZE_MAX;
  int contended_periods_ = 0;  // in a row
  double most_running_ = 0;    // by all reactors, in a recent period
  bool is_trial_ = false;
  MonotonicTime held_until_;
};

}  // namespace castellan::io
