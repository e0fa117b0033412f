// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/shell/columns.h"

#include <algorithm>

namespace castellan::cli {
namespace {

constexpr size_t gap = 2;
constexpr size_t narrowest = 4;

std::vector<size_t> widths_of(const std::vector<std::string>& names, size_t lines) {
  std::vector<size_t> widths((names.size() + lines - 1) / lines);
  for (size_t i = 0; i < names.size(); ++i) widths[i / lines] = std::max(widths[i / lines], names[i].size() + gap);
  return widths;
}

}  // namespace

std::string in_columns(const std::vector<std::string>& names, size_t width) {
  size_t lines = names.size();
  for (size_t columns = width / narrowest; columns > 1; --columns) {
    const size_t these = (names.size() + columns - 1) / columns;
    size_t total = 0;
    for (const size_t each : widths_of(names, std::max<size_t>(these, 1))) total += each;
    if (total > width) continue;
    lines = these;
    break;
  }
  std::string out;
  const auto widths = names.empty() ? std::vector<size_t>{} : widths_of(names, lines);
  for (size_t line = 0; line < lines; ++line) {
    for (size_t i = line, column = 0; i < names.size(); i += lines, ++column) {
      out += names[i];
      if (i + lines < names.size()) out += std::string(widths[column] - names[i].size(), ' ');
    }
    out += '\n';
  }
  return out;
}

}  // namespace castellan::cli
