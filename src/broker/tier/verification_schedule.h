// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// When a leader verifies remote segments for its followers. The reason may last for ever, and each verification costs
// requests to the store, so the pause doubles. Pure.

#pragma once

#include <algorithm>

#include "common/base/time.h"

namespace castellan::tier {

class VerificationSchedule {
 public:
  VerificationSchedule(MonotonicTime now, Duration max_pause)
      : start_(now), next_(now + first_pause), max_pause_(max_pause) {}

  // If a verification is due, it returns true and begins the next pause.
  bool advance(MonotonicTime now) {
    if (now < next_) return false;
    next_ = now + std::min<Duration>(now - start_, max_pause_);
    return true;
  }

 private:
  static constexpr std::chrono::seconds first_pause{10};

  MonotonicTime start_;
  MonotonicTime next_;
  Duration max_pause_;
};

}  // namespace castellan::tier
