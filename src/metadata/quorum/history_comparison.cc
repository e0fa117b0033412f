// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/history_comparison.h"

#include <algorithm>

#include "metadata/quorum/metadata_changes.h"

namespace castellan::quorum {
namespace {

// Equal batches have equal predecessors, because a checksum covers the time of the write.
std::optional<Offset> find_divergence(const StoredLog& first, const StoredLog& second) {
  const Offset start = std::max(first.start(), second.start());
  const auto ours = first.tail(start);
  const auto theirs = second.tail(start);
  const auto differs = std::ranges::mismatch(ours, theirs, &StoredBatch::is_same_as).in1;
  if (differs != ours.begin()) return std::prev(differs)->end;
  const bool is_adjacent = first.survey.end == second.survey.snapshot || second.survey.end == first.survey.snapshot;
  if (is_adjacent) return std::min(first.survey.end.offset, second.survey.end.offset);
  return start.value == 0 ? std::optional(start) : std::nullopt;
}

// A restored controller first begins an epoch. The clocks decide only if both logs do so at that offset.
bool is_begun_after(const StoredBatch& own, const StoredBatch& other) {
  return own.begins_epoch != other.begins_epoch ? own.begins_epoch : own.written > other.written;
}

// A restored combined node unfences its own broker, which proves nothing. After a recovery, the brokers were meant to
// serve, and do so from the first election on.
bool have_brokers_served(const StoredLog& log, std::span<const StoredBatch> tail) {
  bool is_recovered = false;
  for (const StoredBatch& batch : tail) {
    is_recovered |= batch.is_from_recovery;
    if (batch.is_from_recovery) continue;
    for (const image::MetadataRecord& record : batch.records) {
      if (std::holds_alternative<wire::ProducerIdsRecord>(record.message)) return true;
      const auto* change = std::get_if<wire::PartitionChangeRecord>(&record.message);
      if (is_recovered && change && change->leader >= 0) return true;
      const NodeId broker = unfenced_broker(record);
      const bool is_controller = log.survey.voters.find(broker) || log.image.cluster.controller(broker);
      if (broker != no_node && !is_controller) return true;
    }
  }
  return false;
}

bool has_requested_change(const ChangeList& changes) {
  return !std::ranges::all_of(changes, &ListedChange::is_routine);
}

bool is_abandoned_by_raft(const StoredLog& own, const StoredLog& other, Offset from) {
  return own.committed && *own.committed <= from && other.survey.end > own.survey.end && !other.tail(from).empty();
}

Branch branch_from(const StoredLog& own, const StoredLog& other, Offset from) {
  const auto tail = own.tail(from);
  Branch branch{.changes = list_changes(tail, own.image, other.image)};
  if (tail.empty() || is_abandoned_by_raft(own, other, from)) return branch;
  branch.is_begun_later = !other.tail(from).empty() && !is_abandoned_by_raft(other, own, from) &&
                          is_begun_after(tail.front(), other.tail(from).front());
  branch.matters = branch.is_begun_later ? has_requested_change(branch.changes) || have_brokers_served(own, tail)
                                         : !branch.changes.empty();
  return branch;
}

HistoryComparison compare_metadata_only(const StoredLog& first, const StoredLog& second) {
  const Offset start = std::max(first.start(), second.start());
  const auto is_longer = [start](const StoredLog& own, const StoredLog& other) {
    if (own.tail(start).empty() || other.tail(start).empty()) return own.survey.end.offset > other.survey.end.offset;
    return own.tail(start).front().written < other.tail(start).front().written;
  };
  const auto branch = [&](const StoredLog& own, const StoredLog& other) {
    Branch found{.changes = list_differences(own.image, other.image)};
    found.matters = is_longer(own, other) ? !found.changes.empty() : has_requested_change(found.changes);
    return found;
  };
  return {.first = branch(first, second),
          .second = branch(second, first),
          .is_first_longer = is_longer(first, second),
          .is_second_longer = is_longer(second, first)};
}

}  // namespace

HistoryComparison compare_histories(const StoredLog& first, const StoredLog& second) {
  const auto from = find_divergence(first, second);
  if (!from) return compare_metadata_only(first, second);
  HistoryComparison result{
      .diverges_at = from, .first = branch_from(first, second, *from), .second = branch_from(second, first, *from)};
  const auto first_rank = std::tuple(result.first.matters, !result.first.is_begun_later, first.survey.end);
  const auto second_rank = std::tuple(result.second.matters, !result.second.is_begun_later, second.survey.end);
  result.is_first_longer = first_rank > second_rank;
  result.is_second_longer = second_rank > first_rank;
  return result;
}

size_t find_longest_log(std::span<const StoredLog> logs) {
  const auto is_shorter = [](const StoredLog& one, const StoredLog& other) {
    if (one.survey.damage.empty() != other.survey.damage.empty()) return other.survey.damage.empty();
    return compare_histories(one, other).is_second_longer;
  };
  return static_cast<size_t>(std::ranges::max_element(logs, is_shorter) - logs.begin());
}

}  // namespace castellan::quorum
