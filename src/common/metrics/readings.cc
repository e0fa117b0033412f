// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/metrics/readings.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <map>

#include "common/base/latin1.h"
#include "common/base/words.h"

namespace castellan::metrics {
namespace {

void append_escaped(std::string& to, std::string_view text, bool in_quotes) {
  while (!text.empty()) {
    const size_t size = utf8_character_size(text);
    const char first = text.front();
    if (size == 0) to += fmt::format("\\\\x{:02x}", static_cast<uint8_t>(first));
    else if (first == '\\') to += "\\\\";
    else if (first == '\n') to += "\\n";
    else if (first == '"' && in_quotes) to += "\\\"";
    else if (first == '\0') to += "\\\\x00";
    else to.append(text.substr(0, size));
    text.remove_prefix(std::max<size_t>(size, 1));
  }
}

// The shortest text that parses as the same number.
std::string number_text(double value) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value > 0 ? "+Inf" : "-Inf";
  return fmt::to_string(value);
}

void append_line(std::string& to, std::string_view name, std::string_view labels, std::string_view value) {
  to += name;
  if (!labels.empty()) to.append("{").append(labels).append("}");
  to.append(" ").append(value).append("\n");
}

}  // namespace

LabelText::LabelText(const Labels& labels) {
  for (const auto& [name, value] : labels) {
    text.append(text.empty() ? "" : ",").append(name).append("=\"");
    append_escaped(text, value, true);
    text += '"';
  }
}

void Readings::counter(const CounterDefinition& definition, double value, const Labels& labels) {
  add(definition, value, LabelText(labels));
}

void Readings::gauge(const GaugeDefinition& definition, double value, const Labels& labels) {
  add(definition, value, LabelText(labels));
}

void Readings::add(const Definition& counter_or_gauge, double value, const LabelText& labels) {
  append_line(lines_[&counter_or_gauge], counter_or_gauge.name, labels.text, number_text(value));
}

void Readings::histogram(const HistogramDefinition& definition, const Histogram& histogram, const Labels& labels) {
  std::string& lines = lines_[&definition];
  const std::string name(definition.name);
  const std::string own = LabelText(labels).text;
  const auto snapshot = histogram.snapshot();
  const auto bucket = [&](double bound, uint64_t count) {
    append_line(lines, name + "_bucket", fmt::format("{}{}le=\"{}\"", own, own.empty() ? "" : ",", number_text(bound)),
                fmt::to_string(count));
  };
  for (size_t i = 0; i < snapshot.within.size(); ++i) bucket(histogram.bounds()[i], snapshot.within[i]);
  bucket(INFINITY, snapshot.count);
  append_line(lines, name + "_sum", own, number_text(snapshot.sum));
  append_line(lines, name + "_count", own, fmt::to_string(snapshot.count));
}

std::string Readings::text_without_names() const {
  const auto has_name = [](std::string_view line) {
    // A quote within a value is escaped, so only a label can match.
    return std::ranges::any_of(std::array{"topic=\"", "consumergroup=\"", "user=\"", "client_id=\"", "clientId=\""},
                               [line](std::string_view label) {
                                 const size_t at = line.find(label);
                                 return at != line.npos && !line.substr(at + label.size()).starts_with('"');
                               });
  };
  Readings totals;
  for (const auto& [definition, lines] : lines_) {
    for (const std::string_view line : words::split(lines, '\n')) {
      if (!line.empty() && !has_name(line)) totals.lines_[definition].append(line).append("\n");
    }
  }
  return totals.text();
}

std::string Readings::text() const {
  constexpr size_t header_bytes = 32;
  std::map<std::string_view, const Definition*> by_name;
  size_t size = 0;
  for (const auto& [definition, lines] : lines_) {
    by_name[definition->name] = definition;
    size += header_bytes + 2 * definition->name.size() + definition->help.size() + lines.size();
  }
  std::string text;
  text.reserve(size);
  for (const auto& [name, definition] : by_name) {
    text += fmt::format("# HELP {} ", name);
    append_escaped(text, definition->help, false);
    text += fmt::format("\n# TYPE {} {}\n", name, definition->type);
    text += lines_.at(definition);
  }
  return text;
}

}  // namespace castellan::metrics
