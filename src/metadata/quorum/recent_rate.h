// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// How many a second there were lately, in the same windows as RecentLatency. In its first half minute a rate is reckoned over half a
// minute, as Apache Kafka's sensors do, so that a start is no peak.
// Thread: any one.

#pragma once

#include "metadata/quorum/recent_windows.h"

namespace castellan::quorum {

class RecentRate {
 public:
  void record(MonotonicTime now, int64_t count);
  double per_second(MonotonicTime now) const;

 private:
  struct Window {
    MonotonicTime begin;
    int64_t count = 0;
  };
  RecentWindows<Window> windows_;
};

}  // namespace castellan::quorum
