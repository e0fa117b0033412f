// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/metrics/table.h"

#include <fmt/format.h>

namespace castellan::metric {

#define SECTION(title, introduction)
#define COUNTER(name, ...) constinit const metrics::CounterDefinition name{{#name, "counter", __VA_ARGS__}};
#define GAUGE(name, ...) constinit const metrics::GaugeDefinition name{{#name, "gauge", __VA_ARGS__}};
#define HISTOGRAM(name, ...) constinit const metrics::HistogramDefinition name{{#name, "histogram", __VA_ARGS__}};
#include "common/metrics/table.inc"
#undef SECTION
#undef COUNTER
#undef GAUGE
#undef HISTOGRAM

}  // namespace castellan::metric

namespace castellan::metrics {

std::vector<Section> sections() {
  struct Row {
    const Definition* definition;  // null: a section begins
    std::string_view title, introduction;
  };
  static constexpr Row rows[] = {
#define SECTION(title, introduction) {nullptr, title, introduction},
#define COUNTER(name, ...) {&metric::name},
#define GAUGE COUNTER
#define HISTOGRAM COUNTER
#include "common/metrics/table.inc"
#undef SECTION
#undef COUNTER
#undef GAUGE
#undef HISTOGRAM
  };
  std::vector<Section> all;
  for (const Row& row : rows) {
    if (row.definition) all.back().definitions.push_back(row.definition);
    else all.push_back({row.title, row.introduction});
  }
  return all;
}

std::string reference_tables() {
  std::string text;
  for (const Section& section : sections()) {
    text += fmt::format("\n### {}\n\n", section.title);
    if (!section.introduction.empty()) text += fmt::format("{}\n\n", section.introduction);
    text += "| Name | Type | Labels | Meaning | Apache Kafka's JMX name |\n|---|---|---|---|---|\n";
    for (const Definition* one : section.definitions) {
      std::string labels;
      for (const char c : one->labels) labels += c == ',' ? ", " : std::string(1, c);
      text += fmt::format("| `{}` | {} | {} | {} | {} |\n", one->name, one->type, labels, one->help, one->jmx_name);
    }
  }
  return text;
}

}  // namespace castellan::metrics
