// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/gap_copying.h"

#include <algorithm>

namespace castellan::store {

namespace {

// The operator has given that replica up.
bool is_down_and_being_removed(const image::Partition& metadata, const image::Cluster& cluster, NodeId replica) {
  const auto* broker = cluster.broker(replica);
  return image::contains(metadata.removing(), replica) && (!broker || broker->fenced);
}

}  // namespace

Result<void> check_gap_copying(Partition& partition, const image::Cluster& cluster, NodeId follower, int64_t offset,
                               const log::FetchData& data) {
  const size_t known_ranges = partition.damage().size();
  // The verification after a start may not have come so far.
  if (data.segment_base_offset > offset) partition.log()->check_boundary({offset, data.segment_base_offset});
  const auto damage = partition.damage();
  const int64_t skipped_end = std::max(offset + 1, data.segment_base_offset);
  const auto gap = std::ranges::find_if(damage, [&](const log::DamagedRange& range) {
    return range.is_gap() && range.first_offset < skipped_end && offset < range.end_offset;
  });
  if (gap == damage.end()) return {};
  const std::string missing = fmt::format("offsets {} to {} are missing", gap->first_offset, gap->end_offset - 1);
  if (damage.size() > known_ranges) return fail(ErrorCode::CORRUPT_MESSAGE, "{}", missing);

  // The follower with the longest log goes first. It then joins the ISR, and this leader resigns.
  auto& stopped_at = partition.health.followers_stopped_at;
  if (!stopped_at.contains(follower) || offset < stopped_at[follower]) stopped_at[follower] = offset;
  const image::Partition& metadata = partition.metadata();
  for (const NodeId other : metadata.replicas()) {
    if (other == follower || other == metadata.leader() || is_down_and_being_removed(metadata, cluster, other))
      continue;
    if (const auto stopped = stopped_at.find(other); stopped != stopped_at.end() && stopped->second <= offset) continue;
    return fail(ErrorCode::CORRUPT_MESSAGE,
                "{}. Broker {} does not copy past them, because broker {} may have them. If that broker cannot "
                "return, reassign the partition without it",
                missing, follower, other);
  }
  return {};
}

}  // namespace castellan::store
