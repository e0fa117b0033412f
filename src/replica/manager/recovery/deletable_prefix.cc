// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/recovery/deletable_prefix.h"

#include "common/logging/logger.h"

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

bool prefix_would_fill_disk(const Partition& partition, const io::DiskSpace& space) {
  const auto prefix = find_deletable_prefix(partition);
  if (!prefix || partition.damage().back().end_offset > prefix->end_offset || space.total_bytes == 0) return false;
  return space.usable_bytes < prefix->bytes + std::min(space.total_bytes / 10, uint64_t{10} << 30);
}

}  // namespace castellan::store
