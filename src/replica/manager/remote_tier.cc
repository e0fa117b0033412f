// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/remote_tier.h"

namespace castellan::store {

FoundOffset offset_for_timestamp(RemoteTier* tier, Partition& partition, int64_t timestamp, int64_t limit) {
  if (tier && partition.log()->local().has_remote_prefix()) {
    auto remote = tier->offset_for_timestamp(partition, timestamp, limit);
    if (!remote || *remote) return remote;
  }
  return log::offset_for_timestamp(*partition.log(), timestamp, limit);
}

FoundOffset offset_of_max_timestamp(RemoteTier* tier, Partition& partition) {
  TRY(const auto local, log::offset_of_max_timestamp(*partition.log()));
  if (!tier || !partition.log()->local().has_remote_prefix()) return local;
  TRY(const auto remote, tier->offset_of_max_timestamp(partition, local ? local->timestamp : INT64_MIN));
  return remote ? remote : local;
}

}  // namespace castellan::store
