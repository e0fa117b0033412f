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

void note_follower_end(Partition& partition, NodeId follower, int64_t offset) {
  if (partition.damage().empty()) return;
  int64_t& lowest = partition.repairs().follower_ends.try_emplace(follower, offset).first->second;
  lowest = std::min(lowest, offset);
}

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

  // Such a leader resigns only when all replicas are in the ISR, so the follower would wait forever.
  if (partition.config().unclean_leader_election_enable) return {};

  // The follower with the longest log goes first. It then joins the ISR, and this leader resigns.
  const auto& ends = partition.repairs().follower_ends;
  const image::Partition& metadata = partition.metadata();
  for (const NodeId other : metadata.replicas()) {
    if (other == follower || other == metadata.leader() || is_down_and_being_removed(metadata, cluster, other))
      continue;
    if (const auto end = ends.find(other); end != ends.end() && end->second <= offset) continue;
    const auto* way_out = image::contains(metadata.isr(), other)
                              ? "If this broker does not resign, restart it"
                              : "If that broker cannot return, reassign the partition without it";
    return fail(ErrorCode::CORRUPT_MESSAGE,
                "{}. Broker {} does not copy past them, because broker {} may have them. {}", missing, follower, other,
                way_out);
  }
  return {};
}

}  // namespace castellan::store
