// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/metrics/metric.h"

#include <algorithm>

#include "common/base/check.h"

namespace castellan::metrics {

uint64_t Counter::value() const {
  uint64_t sum = 0;
  for (const Stripe& stripe : stripes_) sum += stripe.value.load(std::memory_order_relaxed);
  return sum;
}

Histogram::Histogram(std::span<const double> bounds) : bounds_(bounds.begin(), bounds.end()) {
  CHECK(bounds.size() <= max_bounds, "a histogram has {} bounds at most", max_bounds);
  CHECK(std::ranges::is_sorted(bounds_, std::ranges::less_equal{}), "the bounds of a histogram must rise");
}

void Histogram::observe(double value) {
  size_t bucket = 0;  // most values are in the first one
  while (bucket < bounds_.size() && value > bounds_[bucket]) ++bucket;
  Stripe& stripe = stripes_[stripe_of_this_thread()];
  stripe.buckets[bucket].fetch_add(1, std::memory_order_relaxed);
  if (value != 0) stripe.sum.fetch_add(value, std::memory_order_relaxed);
}

Histogram::Snapshot Histogram::snapshot() const {
  Snapshot snapshot;
  // The count is the sum of what was read, so that it never contradicts the buckets.
  for (size_t i = 0; i <= bounds_.size(); ++i) {
    for (const Stripe& stripe : stripes_) snapshot.count += stripe.buckets[i].load(std::memory_order_relaxed);
    if (i < bounds_.size()) snapshot.within.push_back(snapshot.count);
  }
  for (const Stripe& stripe : stripes_) snapshot.sum += stripe.sum.load(std::memory_order_relaxed);
  return snapshot;
}

}  // namespace castellan::metrics
