// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The partition of a key, as every Java producer computes it: 32-bit MurmurHash2 (Austin Appleby's, public domain) with
// Kafka's seed. Applications rely on it: records of one key from any producer are in one partition.

#pragma once

#include "common/base/bytes.h"

namespace castellan {

inline size_t partition_of_key(BytesView key, size_t partitions) {
  constexpr uint32_t multiplier = 0x5bd1e995;
  const auto little_endian = [](BytesView bytes) {
    uint32_t word = 0;
    for (size_t i = 0; i < bytes.size(); ++i) word |= uint32_t{bytes[i]} << (8 * i);
    return word;
  };
  uint32_t hash = 0x9747b28c ^ static_cast<uint32_t>(key.size());
  for (; key.size() >= 4; key = key.subspan(4)) {
    const uint32_t word = little_endian(key.first(4)) * multiplier;
    hash = hash * multiplier ^ (word ^ word >> 24) * multiplier;
  }
  if (!key.empty()) hash = (hash ^ little_endian(key)) * multiplier;
  hash = (hash ^ hash >> 13) * multiplier;
  return ((hash ^ hash >> 15) & 0x7fffffff) % partitions;
}

}  // namespace castellan
