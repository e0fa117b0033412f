// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What is measured: counters that only grow, gauges that go up and down, histograms of how long or how large. They are
// bumped where things happen, by any thread, without a lock or a call to the system, and read when somebody asks
// (common/metrics/registry.h).
//
//   Counter& requests = registry.counter(metric::kafka_network_requestmetrics_requests_total, {{"request", "Fetch"}});
//   requests.add();
//
// Owner: the registry that made it. Any thread. A reader sees each value whole; values of one moment may differ by a bump.

#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

namespace castellan::metrics {

// Counters and histograms keep their value in stripes, so that threads do not write to the same cache line.
inline constexpr size_t stripe_count = 8;
inline constexpr size_t cache_line_bytes = 64;

inline size_t stripe_of_this_thread() {
  static std::atomic<size_t> threads{0};
  thread_local const size_t stripe = threads.fetch_add(1, std::memory_order_relaxed) % stripe_count;
  return stripe;
}

class Counter {
 public:
  void add(uint64_t amount = 1) { stripes_[stripe_of_this_thread()].value.fetch_add(amount, std::memory_order_relaxed); }
  uint64_t value() const;

 private:
  struct alignas(cache_line_bytes) Stripe {
    std::atomic<uint64_t> value{0};
  };
  std::array<Stripe, stripe_count> stripes_;
};

class Gauge {
 public:
  void set(double value) { value_.store(value, std::memory_order_relaxed); }
  double value() const { return value_.load(std::memory_order_relaxed); }

 private:
  std::atomic<double> value_{0};
};

// Counts values up to each of its bounds. The unit is that of the metric's name.
class Histogram {
 public:
  static constexpr size_t max_bounds = 22;

  // `bounds` rise; a value equal to a bound is within it, one above all of them is only in the total.
  explicit Histogram(std::span<const double> bounds);

  void observe(double value);

  struct Snapshot {
    std::vector<uint64_t> within;  // as many as bounds: values up to that bound, smaller ones too
    uint64_t count = 0;
    double sum = 0;
  };
  Snapshot snapshot() const;
  const std::vector<double>& bounds() const { return bounds_; }

 private:
  struct alignas(cache_line_bytes) Stripe {
    std::atomic<double> sum{0};
    std::array<std::atomic<uint64_t>, max_bounds + 1> buckets{};
  };

  std::vector<double> bounds_;
  std::array<Stripe, stripe_count> stripes_;
};

}  // namespace castellan::metrics
