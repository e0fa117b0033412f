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

const log::DamagedRange* passed_gap(const Partition& partition, int64_t offset, const log::FetchData& data) {
  const auto damage = partition.damage();
  const int64_t skipped_end = std::max(offset + 1, data.segment_base_offset);
  const auto gap = std::ranges::find_if(damage, [&](const log::DamagedRange& range) {
    return range.is_gap() && range.first_offset < skipped_end && offset < range.end_offset;
  });
  return gap == damage.end() ? nullptr : &*gap;
}

std::string missing_text(const log::DamagedRange& gap) {
  return fmt::format("offsets {} to {} are missing", gap.first_offset, gap.end_offset - 1);
}

}  // namespace

void note_follower_end(Partition& partition, NodeId follower, int64_t offset) {
  if (partition.damage().empty()) return;
  int64_t& lowest = partition.repairs().follower_ends.try_emplace(follower, offset).first->second;
  lowest = std::min(lowest, offset);
}

Result<void> check_gap_repair(Partition& partition, int64_t offset, const log::FetchData& data) {
  const auto* gap = partition.log()->integrity().was_compacted() ? passed_gap(partition, offset, data) : nullptr;
  return gap ? fail(ErrorCode::CORRUPT_MESSAGE, "{}", missing_text(*gap)) : Result<void>{};
}

Result<void> check_gap_copying(Partition& partition, const image::Cluster& cluster, NodeId follower, int64_t offset,
                               const log::FetchData& data) {
  const auto* gap = passed_gap(partition, offset, data);
  if (!gap) return {};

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
                "{}. Broker {} does not copy past them, because broker {} may have them. {}", missing_text(*gap),
                follower, other, way_out);
  }
  return {};
}

}  // namespace castellan::store
