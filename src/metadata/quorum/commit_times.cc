// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/commit_times.h"

#include <algorithm>

namespace castellan::quorum {

namespace {

// A busy quorum commits thousands of times per second. These two keep at least a minute.
constexpr std::chrono::milliseconds commit_sample_interval{100};
constexpr size_t max_commit_samples = 600;

}  // namespace

void CommitTimes::add(Offset high_watermark, MonotonicTime time, MonotonicTime now) {
  end(now);
  const std::lock_guard lock(mutex_);
  const size_t count = samples_.size();
  if (count > 0 && samples_.back().high_watermark >= high_watermark) {
    // A new leader may respond with a lower high watermark, which proves nothing.
    if (samples_.back().high_watermark == high_watermark) samples_.back().time = std::max(samples_.back().time, time);
    return;
  }
  if (count > 1 && samples_.back().time < samples_[count - 2].time + commit_sample_interval) samples_.pop_back();
  samples_.push_back({high_watermark, time});
  if (samples_.size() > max_commit_samples) samples_.pop_front();
}

void CommitTimes::end(MonotonicTime now) {
  const std::lock_guard lock(mutex_);
  if (!samples_.empty()) samples_.back().time = std::min(samples_.back().time, now);
}

MonotonicTime CommitTimes::last_time_at(Offset end) const {
  const std::lock_guard lock(mutex_);
  const auto later = std::ranges::upper_bound(samples_, end, {}, &Sample::high_watermark);
  return later == samples_.begin() ? unknown : std::prev(later)->time;
}

}  // namespace castellan::quorum
