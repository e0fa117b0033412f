// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The replication factor of a topic whose partitions may have different numbers of replicas. Pure.

#pragma once

#include <algorithm>
#include <map>
#include <ranges>

namespace castellan::controller {

// Returns the factor that most partitions have, the larger one in a tie, and 0 without partitions.
template <std::ranges::input_range Factors>
size_t usual_replication_factor(Factors factors) {
  std::map<size_t, size_t, std::greater<>> partitions_with;
  for (const size_t factor : factors) ++partitions_with[factor];
  const auto usual = std::ranges::max_element(partitions_with, {}, [](const auto& entry) { return entry.second; });
  return usual == partitions_with.end() ? 0 : usual->first;
}

}  // namespace castellan::controller
