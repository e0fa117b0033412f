// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// All metrics of a node by definition (common/metrics/table.h) and labels.
//
//   Registry registry;
//   Counter& refused = registry.counter(metric::castellan_connections_refused_total, {{"listener", "PLAINTEXT"}});
//   registry.on_read([&](Readings& to) { to.gauge(metric::castellan_uptime_seconds, seconds()); });
//   std::string page = registry.text();
//
// A metric is made once, at a start or when its first event comes, and held by whoever bumps it; asking again for the same
// definition and labels gives the same one. What can be asked for at any time is better read then than kept: on_read.
//
// Any thread; making takes a lock, bumping does not. A scrape holds the lock only to copy pointers. Lives longer than those
// who hold its metrics.

#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <variant>

#include "common/metrics/readings.h"

namespace castellan::metrics {

class Registry {
 public:
  // CHECK: the definition lists each label.
  Counter& counter(const CounterDefinition& definition, Labels labels = {});
  Gauge& gauge(const GaugeDefinition& definition, Labels labels = {});
  Histogram& histogram(const HistogramDefinition& definition, std::span<const double> bounds, Labels labels = {});

  // Called by run_readers, on its thread.
  void on_read(std::function<void(Readings&)> read);

  void run_readers(Readings& to) const;
  // The counters, gauges and histograms, in the order in which they were made.
  void read_series(Readings& to) const;
  // Both of them.
  std::string text() const;

 private:
  using Key = std::pair<const Definition*, Labels>;
  using Series = std::map<Key, std::variant<std::unique_ptr<Counter>, std::unique_ptr<Gauge>, std::unique_ptr<Histogram>>>;

  template <class Metric, class... Arguments>
  Metric& find_or_make(const Definition& definition, Labels labels, Arguments... arguments);

  mutable std::mutex mutex_;
  Series series_;  // never shrinks
  std::vector<const Series::value_type*> in_order_;
  std::vector<std::function<void(Readings&)>> readers_;
};

}  // namespace castellan::metrics
