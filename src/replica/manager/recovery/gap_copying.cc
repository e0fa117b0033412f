// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/recovery/gap_copying.h"

#include "replica/manager/recovery/deletable_prefix.h"

namespace castellan::store {

namespace {

// The reader is at `offset`, and `first_passed` is the first offset of the gap that it lacks.
bool may_have_gap_offsets(const Partition& partition, const image::Cluster& cluster, NodeId other, int64_t offset,
                          int64_t first_passed) {
  const RepairProgress& known = partition.repairs();
  // The balancer removes a fenced broker by itself, so only an unregistration shows the operator's consent.
  const bool is_given_up = image::contains(partition.metadata().removing(), other) && cluster.broker(other) == nullptr;
  const bool ends_before = known.follower_ends.contains(other) && known.follower_ends.at(other) <= offset;
  return !is_given_up && !ends_before && !known.shared_gaps.contains({other, first_passed});
}

std::string way_past_gap(const Partition& partition, const log::DamagedRange& gap, NodeId other) {
  std::string way = image::contains(partition.metadata().isr(), other)
                        ? "If this broker does not resign, restart it"
                        : "If that broker cannot return, unregister it, and reassign the partition without it";
  if (const auto prefix = find_deletable_prefix(partition); prefix && gap.end_offset <= prefix->end_offset)
    way += ". " + log::delete_records_advice(partition.topic_partition(), prefix->end_offset);
  return way;
}

// The markers in the gap may abort transactions that began before it.
bool may_hide_aborts(const log::Log& log, const log::DamagedRange& gap) {
  const auto* entry = log.integrity().manifest().find(log.segments().holding(gap.first_offset)->first);
  return entry == nullptr || entry->transaction_index_checksum != 0 || entry->size == log::SealedSegment::unknown_size;
}

}  // namespace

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
    if (other == follower || other == metadata.leader()) continue;
    if (!may_have_gap_offsets(partition, cluster, other, offset, first_passed)) continue;
    return fail(ErrorCode::CORRUPT_MESSAGE,
                "{}. Broker {} does not copy past them, because broker {} may have them. {}", missing, follower, other,
                way_past_gap(partition, *gap, other));
  }
  // The follower accepts the gap, and this replica can then accept it from that one.
  if (is_repair) known.repair_tried.erase(follower);
  return {};
}

Result<void> check_gap_consuming(const Partition& partition, const image::Cluster& cluster, NodeId self, int64_t offset,
                                 const log::FetchData& data, bool read_committed) {
  if (partition.config().unclean_leader_election_enable) return {};
  const auto& tried = partition.repairs().repair_tried;
  for (const log::DamagedRange& gap : partition.damage()) {
    if (!gap.is_gap() || gap.end_offset <= offset) continue;
    const bool is_passed = gap.first_offset < std::max(offset + 1, data.segment_base_offset);
    if (!is_passed && !(read_committed && may_hide_aborts(*partition.log(), gap))) continue;
    const int64_t first = std::max(offset, gap.first_offset);
    for (const NodeId other : partition.metadata().replicas()) {
      const bool was_asked = tried.contains(other) && tried.at(other).below >= gap.end_offset;
      if (other == self || was_asked || !may_have_gap_offsets(partition, cluster, other, first, first)) continue;
      return fail(ErrorCode::REPLICA_NOT_AVAILABLE,
                  "{}: offsets {} to {} are missing. Consumers wait, because broker {} may have them. {}",
                  partition.name(), gap.first_offset, gap.end_offset - 1, other, way_past_gap(partition, gap, other));
    }
  }
  return {};
}

std::optional<int64_t> end_of_gap_at(const Partition& partition, int64_t offset) {
  for (const log::DamagedRange& range : partition.damage()) {
    if (range.is_gap() && range.overlaps(offset, offset + 1)) return range.end_offset;
  }
  return std::nullopt;
}

}  // namespace castellan::store
