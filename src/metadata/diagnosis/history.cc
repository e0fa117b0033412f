// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/diagnosis/history.h"

#include "common/base/saturating.h"

namespace castellan::diagnosis {

void History::observe(Cluster& cluster, MonotonicTime measured) {
  const auto copied_before = std::exchange(copied_, {});
  const auto missing_before = std::exchange(missing_since_, {});
  cluster.missing_bytes = 0;
  for (Partition& partition : cluster.partitions) {
    const Replica* leader = partition.replica(partition.leader);
    for (Replica& replica : partition.replicas) {
      if (!replica.is_in_sync && replica.bytes >= 0) {
        int64_t& sum = copied_[replica.broker].bytes;
        sum = saturating_add(sum, replica.bytes);
        if (leader != nullptr && leader->bytes > replica.bytes)
          cluster.missing_bytes = saturating_add(cluster.missing_bytes, leader->bytes - replica.bytes);
      }
      if (!replica.missing_for) continue;
      const std::pair key(partition.name, replica.broker);
      const auto before = missing_before.find(key);
      const MonotonicTime since = before == missing_before.end() ? measured : before->second;
      missing_since_[key] = since;
      replica.missing_for = measured - since;
    }
  }
  for (auto& [id, copied] : copied_) {
    const auto before = copied_before.find(id);
    const bool is_unchanged = before != copied_before.end() && before->second.bytes == copied.bytes;
    copied.since = is_unchanged ? before->second.since : measured;
    if (const auto broker = cluster.brokers.find(id); broker != cluster.brokers.end())
      broker->second.idle_for = measured - copied.since;
  }
}

}  // namespace castellan::diagnosis
