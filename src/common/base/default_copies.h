// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// How many copies of a record a cluster keeps where no operator has chosen a number
// (doc/operations/guarantees.md#copies). Pure.

#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

namespace castellan {

// Returns min.insync.replicas for a partition. One with two replicas must accept records while a broker restarts.
constexpr int32_t min_isr_for(std::optional<int32_t> chosen, size_t replicas) {
  return chosen.value_or(replicas >= 3 ? 2 : 1);
}

// Returns the replication factor of a new topic.
constexpr int16_t replication_factor_for(size_t brokers) {
  return static_cast<int16_t>(std::clamp<size_t>(brokers, 1, 3));
}

}  // namespace castellan
