// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/gap_copying.h"

namespace castellan::store {

namespace {

const log::DamagedRange* passed_gap(const Partition& partition, int64_t offset, const log::FetchData& data) {
  const auto damage = partition.damage();
  const int64_t skipped_end = std::max(offset + 1, data.segment_base_offset);
  const auto gap = std::ranges::find_if(damage, [&](const log::DamagedRange& range) {
    return range.is_gap() && range.first_offset < skipped_end && offset < range.end_offset;
  });
  return gap == damage.end() ? nullptr : &*gap;
}

}  // namespace

Result<void> check_gap_repair(Partition& partition, int64_t offset, const log::FetchData& data) {
  const auto* gap = partition.log()->integrity().was_compacted() ? passed_gap(partition, offset, data) : nullptr;
  if (!gap) return {};
  return fail(ErrorCode::CORRUPT_MESSAGE, "offsets {} to {} are missing", gap->first_offset, gap->end_offset - 1);
}

Result<void> check_gap_copying(Partition& partition, const image::Cluster& cluster, NodeId follower, int64_t offset,
                               const log::FetchData& data) {
  const auto* gap = passed_gap(partition, offset, data);
  // With unclean elections a leader resigns only when all replicas are in the ISR, so the follower would wait forever.
  if (!gap || partition.config().unclean_leader_election_enable) return {};
  // The follower with the longest log goes first. It then joins the ISR, and this leader resigns.
  const auto& ends = partition.repairs().follower_ends;
  const image::Partition& metadata = partition.metadata();
  for (const NodeId other : metadata.replicas()) {
    const auto* broker = cluster.broker(other);
    const bool is_given_up = image::contains(metadata.removing(), other) && (!broker || broker->fenced);
    if (other == follower || other == metadata.leader() || is_given_up) continue;
    if (const auto end = ends.find(other); end != ends.end() && end->second <= offset) continue;
    const auto* way_out = image::contains(metadata.isr(), other)
                              ? "If this broker does not resign, restart it"
                              : "If that broker cannot return, reassign the partition without it";
    return fail(ErrorCode::CORRUPT_MESSAGE,
                "offsets {} to {} are missing. Broker {} does not copy past them, because broker {} may have them. {}",
                gap->first_offset, gap->end_offset - 1, follower, other, way_out);
  }
  return {};
}

}  // namespace castellan::store
