// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// This class schedules a leader's verifications of remote segments for its followers. Each verification costs requests
// to the store, and the need may be permanent, so the backoff doubles. It does no I/O.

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
