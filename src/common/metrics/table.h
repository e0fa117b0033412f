// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The table of all metrics (common/metrics/table.inc). Each row is a constant with the metric's whole name:
//
//   registry.counter(metric::kafka_server_replicamanager_isrshrinks_total).add();
//
// Include it only in .cc files, because each new row rebuilds its users.

#pragma once

#include <string>
#include <vector>

#include "common/metrics/definition.h"

namespace castellan::metric {

#define SECTION(title, introduction)
#define COUNTER(name, ...) extern const metrics::CounterDefinition name;
#define GAUGE(name, ...) extern const metrics::GaugeDefinition name;
#define HISTOGRAM(name, ...) extern const metrics::HistogramDefinition name;
#include "common/metrics/table.inc"
#undef SECTION
#undef COUNTER
#undef GAUGE
#undef HISTOGRAM

}  // namespace castellan::metric

namespace castellan::metrics {

struct Section {
  std::string_view title;
  std::string_view introduction;
  std::vector<const Definition*> definitions;
};

std::vector<Section> sections();
// The generated part of doc/reference/metrics.md.
std::string reference_tables();

}  // namespace castellan::metrics
