// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// How many bytes a second went by lately, as Kafka measures it for replication quotas: over some windows of equal
// length, of which all but one count even if they lie before the beginning. So the first bytes after a pause may go at
// once, as many as that time would have let through.

#pragma once

#include <cstdint>
#include <deque>

#include "common/base/time.h"

namespace castellan {

class ByteRate {
 public:
  ByteRate(int windows, Duration length) : windows_(windows), length_(length) {}

  void add(MonotonicTime now, int64_t bytes) {
    if (samples_.empty() || now - samples_.back().start >= length_) samples_.push_back({now, 0});
    samples_.back().bytes += bytes;
  }

  double per_second(MonotonicTime now) {
    while (!samples_.empty() && now - samples_.front().start >= windows_ * length_) samples_.pop_front();
    if (samples_.empty()) return 0;
    int64_t total = 0;
    for (const auto& sample : samples_) total += sample.bytes;
    const Duration elapsed = std::max<Duration>(now - samples_.front().start, (windows_ - 1) * length_);
    return static_cast<double>(total) / std::chrono::duration<double>(elapsed).count();
  }

 private:
  struct Sample {
    MonotonicTime start;
    int64_t bytes = 0;
  };

  int windows_;
  Duration length_;
  std::deque<Sample> samples_;
};

}  // namespace castellan
