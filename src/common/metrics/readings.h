// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The series of one scrape, and their text in the Prometheus exposition format 0.0.4.
//
//   Readings readings;
//   readings.gauge(metric::kafka_log_log_size, 4096, {{"topic", "orders"}, {"partition", "0"}});
//   std::string body = readings.text();
//
// Label values may hold any bytes. The text is always UTF-8, because Prometheus drops a scrape that is not.
// One thread at a time.

#pragma once

#include <string>
#include <unordered_map>
#include <vector>

#include "common/metrics/definition.h"
#include "common/metrics/metric.h"

namespace castellan::metrics {

using Labels = std::vector<std::pair<std::string, std::string>>;

// Labels that are formatted once, for several series.
struct LabelText {
  explicit LabelText(const Labels& labels);
  std::string text;  // without the braces
};

class Readings {
 public:
  void counter(const CounterDefinition& definition, double value, const Labels& labels = {});
  void gauge(const GaugeDefinition& definition, double value, const Labels& labels = {});
  void histogram(const HistogramDefinition& definition, const Histogram& histogram, const Labels& labels = {});
  void add(const Definition& counter_or_gauge, double value, const LabelText& labels);

  // Sorted by name, then in the order in which the series were added.
  std::string text() const;
  // Returns the text without the series that name a topic, a group, a user or a client.
  std::string text_without_names() const;

 private:
  std::unordered_map<const Definition*, std::string> lines_;
};

}  // namespace castellan::metrics
