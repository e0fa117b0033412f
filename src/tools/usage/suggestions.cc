// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/usage/suggestions.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <vector>

#include "common/base/words.h"

namespace castellan::cli::usage {
namespace {

constexpr size_t suggestions_max = 4;
constexpr size_t word_length_max = 100;

// The number of insertions, deletions, replacements and swaps of adjacent letters that turn `from` into `to`.
size_t typing_errors(std::string_view from, std::string_view to) {
  std::vector<std::vector<size_t>> cost(from.size() + 1, std::vector<size_t>(to.size() + 1));
  for (size_t i = 0; i <= from.size(); ++i) {
    for (size_t j = 0; j <= to.size(); ++j) {
      if (i == 0 || j == 0) {
        cost[i][j] = i + j;
        continue;
      }
      const size_t replaced = cost[i - 1][j - 1] + (from[i - 1] == to[j - 1] ? 0 : 1);
      cost[i][j] = std::min({cost[i - 1][j] + 1, cost[i][j - 1] + 1, replaced});
      const bool is_swap = i > 1 && j > 1 && from[i - 1] == to[j - 2] && from[i - 2] == to[j - 1];
      if (is_swap) cost[i][j] = std::min(cost[i][j], cost[i - 2][j - 2] + 1);
    }
  }
  return cost.back().back();
}

}  // namespace

std::string did_you_mean(std::string_view word, std::span<const std::string> names) {
  const std::string typed = words::lower_case(word.substr(0, word_length_max));
  const std::string letters = typed.substr(std::min(typed.find_first_not_of('-'), typed.size()));
  size_t errors_max = letters.size() > 5 ? 2 : 1;
  std::vector<std::string_view> closest, containing;
  for (const std::string& name : names) {
    if (letters.size() >= 3 && name.contains(letters)) containing.emplace_back(name);
    const size_t errors = typing_errors(typed, words::lower_case(name));
    if (errors > errors_max) continue;
    if (errors < errors_max) closest.clear();
    errors_max = errors;
    closest.emplace_back(name);
  }
  if (closest.empty()) closest = std::move(containing);
  if (closest.empty()) return {};
  closest.resize(std::min(closest.size(), suggestions_max));
  return fmt::format(" Did you mean '{}'?", fmt::join(closest, "' or '"));
}

}  // namespace castellan::cli::usage
