// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// PartitionCatalog's lookups by offset.

#include <algorithm>
#include <ranges>

#include "common/base/planted_fault.h"
#include "remote/catalog/catalog.h"

namespace castellan::catalog {

namespace {

// A later upload of the same offsets may replace a damaged one.
bool reaches_further(const RemoteSegment& one, int64_t end, const RemoteSegment& other, int64_t other_end) {
  return std::tuple(end, end == one.end_offset, one.event_timestamp, one.id) >
         std::tuple(other_end, other_end == other.end_offset, other.event_timestamp, other.id);
}

void keep_if_further_and_valid(SegmentPtr& best, const SegmentPtr& candidate, const History& history) {
  if (best && !reaches_further(*candidate, candidate->end_offset, *best, best->end_offset)) return;
  if (is_valid(*candidate, history)) best = candidate;
}

SegmentPtr valid_holding(const SegmentIndex& index, const History& history, int64_t offset) {
  SegmentPtr best;
  for (const SegmentPtr& segment : index.holding(offset)) keep_if_further_and_valid(best, segment, history);
  return best;
}

}  // namespace

std::optional<Readable> PartitionCatalog::holding(const History& history, int64_t offset) const {
  std::optional<Readable> best;
  for (const SegmentPtr& segment : finished_.holding(offset)) {
    const int64_t end = agreed_end(*segment, history);
    if (end > offset && (!best || reaches_further(*segment, end, *best->segment, best->end_offset)))
      best = Readable{segment, end};
  }
  return best;
}

std::optional<Readable> PartitionCatalog::next_from(const History& history, int64_t offset) const {
  if (auto found = holding(history, offset)) return found;
  for (auto at = finished_.starting_from(offset); at != finished().end(); ++at) {
    const RemoteSegment& segment = *at->second;
    if (segment.start_offset >= history.log_end) break;
    if (agreed_end(segment, history) > segment.start_offset) return holding(history, segment.start_offset);
  }
  return std::nullopt;
}

void PartitionCatalog::visit_chain(const History& history, int64_t from,
                                   const std::function<bool(const SegmentPtr&)>& visit) const {
  SegmentPtr best = valid_holding(finished_, history, from);
  auto next = finished_.starting_from(from);
  int64_t offset = from;
  while (offset < history.log_end) {
    for (; next != finished().end() && next->second->start_offset <= offset; ++next)
      if (next->second->end_offset > offset) keep_if_further_and_valid(best, next->second, history);
    if (best) {
      if (!visit(best)) return;
      offset = std::exchange(best, nullptr)->end_offset;
    } else {
      offset = next == finished().end() ? history.log_end : next->second->start_offset;
    }
  }
}

SegmentPtr PartitionCatalog::first_valid_from(const History& history, int64_t from) const {
  SegmentPtr first;
  visit_chain(history, from, [&first](const SegmentPtr& valid) {
    first = valid;
    return false;
  });
  return first;
}

std::vector<SegmentPtr> PartitionCatalog::covering(const History& history, int64_t from, int64_t until,
                                                   size_t max_segments) const {
  std::vector<SegmentPtr> chain;
  int64_t offset = from;
  const auto extend = [&](const SegmentPtr& segment) {
    if (offset >= until || segment->start_offset > offset) return false;
    chain.push_back(segment);
    offset = segment->end_offset;
    return offset < until && chain.size() < max_segments;
  };
  visit_chain(history, from, extend);
  if (planted(Fault::local_deletion_at_copy_started)) {
    for (const SegmentPtr& segment : unfinished_ | std::views::values)
      if (segment->state == SegmentState::copy_started && segment->end_offset > offset) extend(segment);
  }
  return chain;
}

int64_t PartitionCatalog::uploaded_end(const History& history) const {
  for (auto at = finished_.starting_from(history.log_end); at != finished().begin();) {
    const RemoteSegment& last = *(--at)->second;
    if (!is_valid(last, history)) continue;
    // A valid segment that ends higher starts lower, and so has this one's last offset.
    const int64_t end = valid_holding(finished_, history, last.end_offset - 1)->end_offset;
    return end > history.log_start ? end : -1;
  }
  return -1;
}

int64_t PartitionCatalog::deleted_end(const History& history) const {
  int64_t epoch_end = history.log_end;
  for (const log::EpochEntry& entry : history.epochs.entries() | std::views::reverse) {
    const auto deleted = deleted_ends_.find(entry.epoch);
    const int64_t end = deleted == deleted_ends_.end() ? -1 : std::min(deleted->second, epoch_end);
    // A compacted replica may date the epoch from a later offset than the deleted segment does.
    if (end > history.epochs.entries().front().start_offset) return end;
    epoch_end = std::min(epoch_end, entry.start_offset);
  }
  return -1;
}

std::vector<SegmentPtr> PartitionCatalog::finished_holding(int64_t offset) const {
  std::vector<SegmentPtr> found = finished_.holding(offset);
  std::ranges::sort(found, {}, [](const SegmentPtr& segment) { return std::pair(segment->end_offset, segment->id); });
  return found;
}

bool PartitionCatalog::has_finished_between(int64_t from, int64_t until) const {
  if (from >= until) return false;
  const auto next = finished_.starting_from(from);
  return (next != finished().end() && next->second->start_offset < until) || !finished_.holding(from).empty();
}

}  // namespace castellan::catalog
