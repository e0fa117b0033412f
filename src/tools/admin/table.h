// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Rows in columns, as Kafka's tools lay them out; the same rows are what --json prints, with all columns, and with
// LOG-END-OFFSET or LogEndOffset as logEndOffset.

#pragma once

#include "tools/admin/invocation.h"

namespace castellan::cli::admin {

struct Cell {
  Cell(const std::string& value);
  Cell(int64_t value);
  Cell(std::optional<int64_t> value, std::string_view missing = "-");
  Cell(std::string shown, Json value);
  static Cell or_dash(const std::string& value);  // "" is missing

  std::string text;
  Json json;
};

struct Column {
  enum Fit : uint8_t { grows, fixed };  // with its widest cell

  std::string_view title;
  size_t width = 0;
  Fit fit = grows;
  bool shown = true;
};

class Table {
 public:
  explicit Table(std::initializer_list<Column> columns);
  ~Table();

  void add(std::initializer_list<Cell> cells);
  bool empty() const { return rows_.empty(); }

  struct Layout {
    std::string_view before = "\n";
    std::string_view between = " ";
    std::string_view behind_line = {};
  };
  void print(Invocation& run, const Layout& layout) const;
  void print(Invocation& run) const;

 private:
  std::vector<Column> columns_;
  std::vector<std::vector<Cell>> rows_;
};

// With blanks behind it, counted as Java counts characters.
std::string padded(std::string_view text, size_t width);
size_t width_of(std::string_view text);

}  // namespace castellan::cli::admin
