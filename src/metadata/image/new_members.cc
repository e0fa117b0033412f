// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/image/new_members.h"

namespace castellan::image {

void NewMembers::put_into(Topics& topics) {
  if (count_ == 0) return;
  for (auto& [broker, keys] : of_brokers_) {
    if (keys.empty()) continue;
    PartitionSet& set = topics.of_brokers[broker];
    for (const PartitionKey& key : keys) set.insert(key);
    keys.clear();
  }
  count_ = 0;
}

}  // namespace castellan::image
