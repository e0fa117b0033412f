// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/admin/lists.h"

#include <algorithm>

#include "common/base/parse_number.h"
#include "common/base/trimmed.h"
#include "tools/exceptions.h"

namespace castellan::cli::admin {

Names split(std::string_view text, char separator) {
  Names pieces(1);
  for (const char c : text) {
    if (c == separator) pieces.emplace_back();
    else pieces.back() += c;
  }
  while (!text.empty() && !pieces.empty() && pieces.back().empty()) pieces.pop_back();
  return pieces;
}

Result<int32_t> integer(std::string_view text) {
  if (const auto number = parse_number<int32_t>(text.substr(text.starts_with('+') ? 1 : 0))) return *number;
  return mistake("For input string: \"{}\"", text);
}

Result<Ids> integers(const Names& texts) {
  Ids numbers;
  for (const std::string& text : texts) {
    TRY(numbers.emplace_back(), integer(text));
  }
  return numbers;
}

std::string joined(const Names& names, std::string_view between) {
  return fmt::format("{}", fmt::join(names, between));
}
std::string joined(const Ids& ids, std::string_view between) { return fmt::format("{}", fmt::join(ids, between)); }

std::string joined(const Partitions& partitions, std::string_view between) {
  Names names;
  for (const Partition& partition : partitions) names.push_back(partition.text());
  return joined(names, between);
}

bool contains(const Names& names, std::string_view name) { return std::ranges::contains(names, name); }
bool contains(const Ids& ids, int32_t id) { return std::ranges::contains(ids, id); }

Result<Names> principals(const Names& texts) {
  Names all;
  for (const std::string& text : texts) {
    all.emplace_back(trimmed(text));
    if (!text.contains(':'))
      return mistake("expected a string in format principalType:principalName but got {}", all.back());
  }
  return all;
}

}  // namespace castellan::cli::admin
