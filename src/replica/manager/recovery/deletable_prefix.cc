// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/recovery/deletable_prefix.h"

#include "common/logging/logger.h"
#include "replica/manager/replica_manager.h"

namespace castellan::store {

std::optional<log::LostPrefix> find_deletable_prefix(const Partition& partition) {
  if (partition.offline() || partition.is_internal()) return std::nullopt;
  return log::find_lost_prefix(*partition.log());
}

void warn_of_deletable_prefix(const Partition& partition) {
  const auto prefix = find_deletable_prefix(partition);
  if (!prefix) return;
  logging::server.warn(
      "{}: the oldest segments are missing, with offsets {} to {}. Their {} bytes are copied again from another "
      "replica if the disk has space for them. While this replica leads, consumers wait at these offsets. {}",
      partition.name(), prefix->start_offset, prefix->end_offset - 1, prefix->bytes,
      log::delete_records_advice(partition.topic_partition(), prefix->end_offset));
}

bool prefixes_would_fill_disk(const io::FileSystem& files, ReplicaManager& partitions, const Partition& partition) {
  const auto own = find_deletable_prefix(partition);
  if (!own || partition.damage().back().end_offset > own->end_offset) return false;
  const auto space = files.disk_space(partition.directory());
  if (!space) return false;
  // Their repairs begin together, and each would count on the same free space.
  uint64_t needed = std::min(space->total_bytes / 10, uint64_t{10} << 30);
  for (const Partition* other : partitions.unstalled()) {
    const auto prefix = other->directory() == partition.directory() ? find_deletable_prefix(*other) : std::nullopt;
    if (prefix) needed += prefix->bytes;
  }
  return space->total_bytes > 0 && space->usable_bytes < needed;
}

}  // namespace castellan::store
