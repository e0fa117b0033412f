// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/admin/hash_order.h"

#include <bit>

#include "coordinator/runtime/partitioner.h"

namespace castellan::cli::admin {

uint32_t java_hash(std::string_view text) { return static_cast<uint32_t>(runtime::java_string_hash(text)); }

uint32_t java_hash(const client::admin::Partition& partition) {
  return 31 * (31 + java_hash(partition.index)) + java_hash(partition.topic);
}

std::vector<size_t> hash_places(const std::vector<uint32_t>& hashes, size_t capacity) {
  capacity = std::bit_ceil(capacity);
  while (hashes.size() > capacity * 3 / 4) capacity *= 2;
  std::vector<std::vector<size_t>> buckets(capacity);
  for (size_t i = 0; i < hashes.size(); ++i) buckets[(hashes[i] ^ hashes[i] >> 16) % capacity].push_back(i);
  std::vector<size_t> places;
  for (const auto& bucket : buckets) places.insert(places.end(), bucket.begin(), bucket.end());
  return places;
}

client::admin::Names described_order(const client::admin::Names& topics) {
  return hash_order(hash_order(topics, capacity_of_copy(topics.size())), topics.size());
}

}  // namespace castellan::cli::admin
