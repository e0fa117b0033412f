// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The average and the highest of what was measured lately (recent_windows.h).
// Thread: any one.

#pragma once

#include <optional>

#include "metadata/quorum/recent_windows.h"

namespace castellan::quorum {

class RecentLatency {
 public:
  void record(MonotonicTime now, Duration latency);

  struct Summary {
    double average_ms = 0;
    double max_ms = 0;
  };
  // Nothing when nothing was measured lately.
  std::optional<Summary> read(MonotonicTime now) const;

 private:
  struct Window {
    MonotonicTime begin;
    int64_t count = 0;
    Duration sum{0};
    Duration max{0};
  };
  RecentWindows<Window> windows_;
};

}  // namespace castellan::quorum
