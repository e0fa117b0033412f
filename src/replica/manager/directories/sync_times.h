// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// How long the syncs of a log directory that requests wait for have taken in the last one or two minutes.
//
// Owner: LogDirectories::Directory. Reactor 0. Pure.

#pragma once

#include <optional>
#include <utility>

#include "common/base/time.h"

namespace castellan::store {

class SyncTimes {
 public:
  void add(MonotonicTime now, Duration time) {
    const int64_t minute = minute_of(now);
    if (minute != current_.minute) previous_ = std::exchange(current_, {.minute = minute});
    current_.sum += time;
    ++current_.count;
  }

  // Returns the mean if the disk is too slow for its load. A few slow syncs, as after a pause, do not show that.
  std::optional<std::chrono::milliseconds> slow_mean(MonotonicTime now) const {
    constexpr int64_t min_count = 30;
    constexpr std::chrono::milliseconds max_mean{100};
    Minute all;
    for (const Minute& one : {previous_, current_}) {
      if (one.minute < minute_of(now) - 1) continue;
      all.sum += one.sum;
      all.count += one.count;
    }
    if (all.count < min_count || all.sum / all.count <= max_mean) return std::nullopt;
    return std::chrono::duration_cast<std::chrono::milliseconds>(all.sum / all.count);
  }

 private:
  struct Minute {
    int64_t minute = 0;
    Duration sum{};
    int64_t count = 0;
  };

  static int64_t minute_of(MonotonicTime time) { return (time - MonotonicTime{}) / std::chrono::minutes(1); }

  Minute previous_;
  Minute current_;
};

}  // namespace castellan::store
