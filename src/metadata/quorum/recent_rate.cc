// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/recent_rate.h"

#include <algorithm>

namespace castellan::quorum {

void RecentRate::record(MonotonicTime now, int64_t count) { windows_.at(now).count += count; }

double RecentRate::per_second(MonotonicTime now) const {
  int64_t count = 0;
  Duration time = recent_window;
  windows_.for_each(now, [&](const Window& each) {
    count += each.count;
    time = std::max(time, now - each.begin);
  });
  return static_cast<double>(count) / std::chrono::duration<double>(time).count();
}

}  // namespace castellan::quorum
