// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What was measured in the last 30 to 60 seconds: two windows of 30 s, of which the older goes when a new one begins, as Apache Kafka's
// sensors have it (metrics.sample.window.ms, metrics.num.samples). Nobody need look at it for it to forget.
//
// A Window has `MonotonicTime begin` and `int64_t count`, which is 0 while nothing is in it. Thread: any one.

#pragma once

#include <utility>

#include "common/base/time.h"

namespace castellan::quorum {

inline constexpr Duration recent_window = std::chrono::seconds(30);

template <class Window>
class RecentWindows {
 public:
  // The one that takes what is measured now.
  Window& at(MonotonicTime now) {
    if (now_.count == 0 || now - now_.begin >= recent_window) before_ = std::exchange(now_, Window{.begin = now});
    return now_;
  }
  // Each that is not forgotten, the newer first.
  template <class Function>
  void for_each(MonotonicTime now, Function&& function) const {
    for (const Window* each : {&now_, &before_}) {
      if (each->count != 0 && now - each->begin < 2 * recent_window) function(*each);
    }
  }

 private:
  Window now_;
  Window before_;
};

}  // namespace castellan::quorum
