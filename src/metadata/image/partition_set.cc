// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/image/partition_set.h"

namespace castellan::image {

bool PartitionSet::insert(const PartitionKey& key) {
  uint64_t& bits = blocks_[block_of(key)];
  if ((bits & bit_of(key)) != 0) return false;
  bits |= bit_of(key);
  ++size_;
  return true;
}

bool PartitionSet::erase(const PartitionKey& key) {
  if (!contains(key)) return false;
  uint64_t& bits = *blocks_.mutate(block_of(key));
  bits &= ~bit_of(key);
  if (bits == 0) blocks_.erase(block_of(key));
  --size_;
  return true;
}

}  // namespace castellan::image
