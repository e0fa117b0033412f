// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Keeps new partitions back from the index by brokers while a snapshot is loaded, and puts thousands of them there broker by broker.
// Going to the sets of three brokers of a hundred for each partition is a third of the time that a million partitions take: most of
// it is waiting for memory.
//
//   NewMembers new_members;
//   for (...) TRY_VOID(apply(image, record, offset, &new_members));
//   new_members.put_into(image.topics);   // before anybody reads the index
//
// Owned and used by who loads.

#pragma once

#include <cstddef>
#include <unordered_map>
#include <vector>

#include "common/base/ids.h"
#include "metadata/image/topics.h"

namespace castellan::image {

class NewMembers {
 public:
  void add(NodeId broker, const PartitionKey& key) {
    of_brokers_[broker].push_back(key);
    ++count_;
  }
  // As many as are worth the way through all brokers; a megabyte.
  bool enough() const { return count_ >= 50'000; }
  void put_into(Topics& topics);

 private:
  std::unordered_map<NodeId, std::vector<PartitionKey>> of_brokers_;
  size_t count_ = 0;
};

}  // namespace castellan::image
