// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One row of the table of metrics (common/metrics/table.h). The type is part of the C++ type, so the compiler checks
// both the name and the type where a metric is used. Constants of the program.

#pragma once

#include <string_view>

namespace castellan::metrics {

struct Definition {
  std::string_view name;
  std::string_view type;      // "counter", "gauge" or "histogram"
  std::string_view labels;    // separated by commas; a series may lack some
  std::string_view jmx_name;  // empty: Apache Kafka lacks the metric
  std::string_view help;
};

struct CounterDefinition : Definition {};
struct GaugeDefinition : Definition {};
struct HistogramDefinition : Definition {};

}  // namespace castellan::metrics
