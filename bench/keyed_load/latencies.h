// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The clock of a measurement, and the exact percentiles of its latencies. One thread uses an object. Nothing fails.

#pragma once

#include <algorithm>
#include <chrono>
#include <vector>

namespace castellan::keyed_load {

using Clock = std::chrono::steady_clock;
using TimePoint = Clock::time_point;

inline Clock::duration duration_of(double seconds) {
  return std::chrono::duration_cast<Clock::duration>(std::chrono::duration<double>(seconds));
}

inline double seconds_of(Clock::duration duration) { return std::chrono::duration<double>(duration).count(); }

class Latencies {
 public:
  void reserve(size_t count) { milliseconds_.reserve(count); }
  void add(Clock::duration latency) { milliseconds_.push_back(static_cast<float>(1000 * seconds_of(latency))); }
  size_t count() const { return milliseconds_.size(); }

  // `percent` is below 100. The result is 0 if there is no latency.
  double percentile_ms(size_t percent) {
    if (milliseconds_.empty()) return 0;
    const auto found = milliseconds_.begin() + static_cast<ptrdiff_t>(count() * percent / 100);
    std::ranges::nth_element(milliseconds_, found);
    return *found;
  }

 private:
  std::vector<float> milliseconds_;
};

}  // namespace castellan::keyed_load
