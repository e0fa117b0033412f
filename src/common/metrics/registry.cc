// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/metrics/registry.h"

#include <fmt/format.h>

#include "common/base/check.h"

namespace castellan::metrics {

template <class Metric, class... Arguments>
Metric& Registry::find_or_make(const Definition& definition, Labels labels, Arguments... arguments) {
  const std::lock_guard lock(mutex_);
  const auto [series, is_new] = series_.try_emplace({&definition, std::move(labels)});
  if (is_new) {
    for (const auto& [name, value] : series->first.second) {
      CHECK(fmt::format(",{},", definition.labels).contains(fmt::format(",{},", name)), "metric {} has no label {}", definition.name, name);
    }
    series->second = std::make_unique<Metric>(arguments...);
    in_order_.push_back(&*series);
  }
  return *std::get<std::unique_ptr<Metric>>(series->second);
}

Counter& Registry::counter(const CounterDefinition& definition, Labels labels) { return find_or_make<Counter>(definition, std::move(labels)); }

Gauge& Registry::gauge(const GaugeDefinition& definition, Labels labels) { return find_or_make<Gauge>(definition, std::move(labels)); }

Histogram& Registry::histogram(const HistogramDefinition& definition, std::span<const double> bounds, Labels labels) {
  return find_or_make<Histogram>(definition, std::move(labels), bounds);
}

void Registry::on_read(std::function<void(Readings&)> read) {
  const std::lock_guard lock(mutex_);
  readers_.push_back(std::move(read));
}

void Registry::run_readers(Readings& to) const {
  std::unique_lock lock(mutex_);
  const auto readers = readers_;
  lock.unlock();
  for (const auto& read : readers) read(to);
}

void Registry::read_series(Readings& to) const {
  std::unique_lock lock(mutex_);
  const auto all = in_order_;
  lock.unlock();
  for (const auto* series : all) {
    const auto& [definition, labels] = series->first;
    if (const auto* counter = std::get_if<std::unique_ptr<Counter>>(&series->second)) {
      to.add(*definition, static_cast<double>((*counter)->value()), LabelText(labels));
    } else if (const auto* gauge = std::get_if<std::unique_ptr<Gauge>>(&series->second)) {
      to.add(*definition, (*gauge)->value(), LabelText(labels));
    } else {
      to.histogram(static_cast<const HistogramDefinition&>(*definition), *std::get<std::unique_ptr<Histogram>>(series->second), labels);
    }
  }
}

std::string Registry::text() const {
  Readings readings;
  read_series(readings);
  run_readers(readings);
  return readings.text();
}

}  // namespace castellan::metrics
