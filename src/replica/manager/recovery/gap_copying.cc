// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/recovery/gap_copying.h"

namespace castellan::store {

Result<void> check_gap_copying(Partition& partition, const image::Cluster& cluster, NodeId follower, int64_t offset,
                               const log::FetchData& data, bool is_repair) {
  const auto damage = partition.damage();
  const int64_t passed_end = std::max(offset + 1, data.segment_base_offset);
  const auto is_passed_gap = [&](const auto& range) { return range.is_gap() && range.overlaps(offset, passed_end); };
  const auto gap = std::ranges::find_if(damage, is_passed_gap);
  // With unclean elections a leader resigns only when all replicas are in the ISR, so the follower would wait forever.
  if (gap == damage.end() || (!is_repair && partition.config().unclean_leader_election_enable)) return {};
  const std::string missing = fmt::format("offsets {} to {} are missing", gap->first_offset, gap->end_offset - 1);
  // The repair of a compacted log would take the gap for the cleaner's work, and drop its own batches of those offsets.
  if (is_repair && partition.log()->integrity().was_compacted()) return fail(ErrorCode::CORRUPT_MESSAGE, "{}", missing);
  RepairProgress& known = partition.repairs();
  const int64_t first_passed = std::max(offset, gap->first_offset);
  if (is_repair) known.shared_gaps.emplace(follower, first_passed);
  // The follower with the longest log goes first. It then joins the ISR, and this leader resigns.
  const image::Partition& metadata = partition.metadata();
  for (const NodeId other : metadata.replicas()) {
    // The balancer removes a fenced broker by itself, so only an unregistration shows the operator's consent.
    const bool is_given_up = image::contains(metadata.removing(), other) && cluster.broker(other) == nullptr;
    if (other == follower || other == metadata.leader() || is_given_up) continue;
    const bool ends_before = known.follower_ends.contains(other) && known.follower_ends.at(other) <= offset;
    if (ends_before || known.shared_gaps.contains({other, first_passed})) continue;
    const auto* way_out = image::contains(metadata.isr(), other)
                              ? "If this broker does not resign, restart it"
                              : "If that broker cannot return, unregister it, and reassign the partition without it";
    return fail(ErrorCode::CORRUPT_MESSAGE,
                "{}. Broker {} does not copy past them, because broker {} may have them. {}", missing, follower, other,
                way_out);
  }
  // The follower accepts the gap, and this replica can then accept it from that one.
  if (is_repair) known.repair_tried.erase(follower);
  return {};
}

}  // namespace castellan::store
