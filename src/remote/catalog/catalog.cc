// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The state transitions. lookups.cc has the lookups by offset.

#include "remote/catalog/catalog.h"

#include <algorithm>

namespace castellan::catalog {

namespace {

// Only a record of type 0 can repeat copy_started.
bool is_allowed_update(SegmentState from, SegmentState to) {
  switch (to) {
    case SegmentState::copy_started: return false;
    case SegmentState::copy_finished: return from <= SegmentState::copy_finished;
    case SegmentState::delete_started: return from <= SegmentState::delete_started;
    case SegmentState::delete_finished: return from == SegmentState::delete_started;
  }
  return false;
}

}  // namespace

bool PartitionCatalog::add(RemoteSegment segment) {
  if (segment.state != SegmentState::copy_started) return false;
  if (const SegmentPtr known = find(segment.id)) {
    if (known->state != SegmentState::copy_started) return false;
    erase(*known);
  } else if (std::ranges::find(last_deleted_, segment.id) != last_deleted_.end()) {
    return false;
  }
  insert(std::move(segment));
  return true;
}

bool PartitionCatalog::update(const SegmentUpdate& update) {
  const SegmentPtr known = find(update.id);
  if (!known || !is_allowed_update(known->state, update.state)) return false;
  erase(*known);
  if (update.state == SegmentState::delete_finished) {
    if (last_deleted_.size() == remembered_deletions) last_deleted_.erase(last_deleted_.begin());
    last_deleted_.push_back(update.id);
    return true;
  }
  if (known->state == SegmentState::copy_finished && update.state == SegmentState::delete_started)
    note_deletion(*known);
  RemoteSegment changed = *known;
  changed.broker = update.broker;
  changed.event_timestamp = update.event_timestamp;
  changed.custom_metadata = update.custom_metadata;
  changed.state = update.state;
  insert(std::move(changed));
  return true;
}

void PartitionCatalog::insert(RemoteSegment segment) {
  const auto shared = std::make_shared<const RemoteSegment>(std::move(segment));
  by_id_[shared->id] = shared;
  if (shared->state == SegmentState::copy_finished) return finished_.insert(shared);
  unfinished_[{shared->start_offset, shared->id}] = shared;
}

void PartitionCatalog::erase(const RemoteSegment& segment) {
  by_id_.erase(segment.id);
  if (segment.state == SegmentState::copy_finished) return finished_.erase(segment);
  unfinished_.erase({segment.start_offset, segment.id});
}

// Each epoch of the segment counts, because a history may share only its first ones.
void PartitionCatalog::note_deletion(const RemoteSegment& segment) {
  for (auto at = segment.epochs.begin(); at != segment.epochs.end(); ++at) {
    const auto next = std::next(at);
    const int64_t end = std::min(next == segment.epochs.end() ? INT64_MAX : next->start_offset, segment.end_offset);
    if (end <= std::max(at->start_offset, segment.start_offset)) continue;
    int64_t& highest = deleted_ends_[at->epoch];
    highest = std::max(highest, end);
  }
}

std::vector<SegmentPtr> PartitionCatalog::all() const {
  std::vector<SegmentPtr> segments;
  segments.reserve(size());
  auto other = unfinished_.begin();
  for (const auto& [key, segment] : finished()) {
    for (; other != unfinished_.end() && other->first < key; ++other) segments.push_back(other->second);
    segments.push_back(segment);
  }
  for (; other != unfinished_.end(); ++other) segments.push_back(other->second);
  return segments;
}

SegmentPtr PartitionCatalog::find(const Uuid& id) const {
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? nullptr : found->second;
}

Result<std::optional<TopicIdPartition>> Catalog::apply(BytesView value) {
  TRY(Event event, decode_event(value));
  if (auto* segment = std::get_if<RemoteSegment>(&event); segment && segment->state == SegmentState::copy_started) {
    const TopicIdPartition partition = segment->partition;
    if (partitions_[partition].add(std::move(*segment))) return partition;
  } else if (const auto* update = std::get_if<SegmentUpdate>(&event)) {
    const auto found = partitions_.find(update->partition);
    if (found != partitions_.end() && found->second.update(*update)) return update->partition;
  }
  return std::nullopt;
}

void Catalog::forget_if(const std::function<bool(const TopicIdPartition&)>& is_lost) {
  std::erase_if(partitions_, [&](const auto& entry) { return is_lost(entry.first); });
}

const PartitionCatalog& Catalog::of(const TopicIdPartition& partition) const {
  static const PartitionCatalog unknown;
  const auto found = partitions_.find(partition);
  return found == partitions_.end() ? unknown : found->second;
}

}  // namespace castellan::catalog
