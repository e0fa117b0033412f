// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/recent_latency.h"

#include <algorithm>

namespace castellan::quorum {

void RecentLatency::record(MonotonicTime now, Duration latency) {
  Window& window = windows_.at(now);
  ++window.count;
  window.sum += latency;
  window.max = std::max(window.max, latency);
}

std::optional<RecentLatency::Summary> RecentLatency::read(MonotonicTime now) const {
  Window both;
  windows_.for_each(now, [&](const Window& each) {
    both.count += each.count;
    both.sum += each.sum;
    both.max = std::max(both.max, each.max);
  });
  if (both.count == 0) return std::nullopt;
  const auto milliseconds = [](Duration time) { return std::chrono::duration<double, std::milli>(time).count(); };
  return Summary{milliseconds(both.sum) / static_cast<double>(both.count), milliseconds(both.max)};
}

}  // namespace castellan::quorum
