// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/reactor_limit.h"

#include <algorithm>
#include <cmath>

namespace castellan::io {

namespace {

constexpr int periods_before_trial = 3;
constexpr int max_trial_periods = 4;
// In cores. A further reactor must add this much, because its wake-ups and cache misses cost about as much.
constexpr double min_cpu_gain = 0.2;
// In cores. Under a load of large batches the kernel's write-back causes up to 0.4, and every reactor still adds rate.
constexpr double min_waiting = 0.45;
constexpr double busy_demand = 0.5;
// In cores per period. Another process may take a CPU for a second or two, and the limit would outlast it.
constexpr double most_running_decay = 0.015;

size_t reactors_needed_for(double cores) { return static_cast<size_t>(std::max(1.0, std::ceil(cores - min_cpu_gain))); }

}  // namespace

void ReactorLimit::update(std::span<const Usage> reactors, MonotonicTime now) {
  if (now < held_until_) return;
  double running = 0;
  double waiting = 0;
  size_t busy = 0;
  for (const Usage& usage : reactors) {
    running += usage.running;
    waiting += usage.waiting;
    if (usage.running + usage.waiting >= busy_demand) ++busy;
  }
  if (is_trial_) {
    // Where other processes fill the CPUs, each thread has its own share, and fewer threads get less.
    const bool is_worse = running < most_running_ - 0.25 * std::min(most_running_, 1.0);
    // The kernel may need a while to give the remaining reactors cores of their own.
    if (is_worse && ++contended_periods_ < periods_before_trial + max_trial_periods) return;
    const size_t kept = is_worse ? SIZE_MAX : limit_;
    *this = {};
    limit_ = kept;
    held_until_ = now + hold_time;
    return;
  }
  most_running_ = std::max(most_running_ - most_running_decay, running);
  if (waiting < min_waiting || reactors_needed_for(most_running_) >= busy) {
    limit_ = SIZE_MAX;
    contended_periods_ = 0;
  } else if (++contended_periods_ == periods_before_trial) {
    limit_ = reactors_needed_for(most_running_);
    is_trial_ = true;
  } else {
    limit_ = SIZE_MAX;
  }
}

}  // namespace castellan::io
