// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/admin/table.h"

#include "common/base/upper_case.h"
#include "coordinator/runtime/partitioner.h"

namespace castellan::cli::admin {
namespace {

std::string json_name_of(std::string_view title) {
  const bool capitals = upper_case(title) == title;
  std::string name;
  char before = 0;
  for (const char c : title.substr(0, title.find_first_of(" ("))) {
    const bool lower = name.empty() || (capitals && before != '-');
    if (c != '-' && c != '#') name += lower ? static_cast<char>(std::tolower(c)) : c;
    before = c;
  }
  return name;
}

}  // namespace

Cell::Cell(const std::string& value) : text(value), json(value) {}
Cell::Cell(int64_t value) : text(std::to_string(value)), json(value) {}
Cell::Cell(std::optional<int64_t> value, std::string_view missing)
    : text(value ? std::to_string(*value) : std::string(missing)), json(value) {}
Cell::Cell(std::string shown, Json value) : text(std::move(shown)), json(std::move(value)) {}
Cell Cell::or_dash(const std::string& value) { return value.empty() ? Cell("-", Json()) : Cell(value); }

size_t width_of(std::string_view text) { return runtime::java_string_length(text); }

std::string padded(std::string_view text, size_t width) {
  return std::string(text).append(width - std::min(width, width_of(text)), ' ');
}

Table::Table(std::initializer_list<Column> columns) : columns_(columns) {
  for (Column& column : columns_) {
    if (column.fit == Column::grows) column.width = std::max(column.width, column.title.size());
  }
}

Table::~Table() = default;

void Table::add(std::initializer_list<Cell> cells) {
  CHECK(cells.size() == columns_.size());
  rows_.emplace_back(cells);
}

void Table::print(Invocation& run) const { print(run, {}); }

void Table::print(Invocation& run, const Layout& layout) const {
  std::vector<Column> columns = columns_;
  std::vector<Names> shown;
  for (const auto& row : rows_) {
    Names& cells = shown.emplace_back();
    for (size_t i = 0; i < row.size(); ++i) {
      cells.push_back(run.for_output(row[i].text));
      if (columns[i].fit == Column::grows) columns[i].width = std::max(columns[i].width, width_of(cells[i]));
    }
  }
  std::string text(layout.before);
  for (size_t line = 0; line <= rows_.size(); ++line) {
    Names cells;
    for (size_t i = 0; i < columns_.size(); ++i) {
      if (columns_[i].shown)
        cells.push_back(padded(line == 0 ? columns[i].title : shown[line - 1][i], columns[i].width));
    }
    text.append(joined(cells, layout.between)).append(layout.behind_line) += '\n';
  }
  run.print("{}", text);
  if (!run.json()) return;
  for (const auto& row : rows_) {
    Json json = Json::object();
    for (size_t i = 0; i < row.size(); ++i) json.set(json_name_of(columns_[i].title), row[i].json);
    run.row(json);
  }
}

}  // namespace castellan::cli::admin
