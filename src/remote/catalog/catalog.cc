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

// Segment ids are random.
uint64_t hash_of_id(const Uuid& id) { return id.high ^ id.low; }

RemoteSegment updated(RemoteSegment segment, const SegmentUpdate& update) {
  segment.broker = update.broker;
  segment.event_timestamp = update.event_timestamp;
  segment.custom_metadata = update.custom_metadata;
  segment.state = update.state;
  return segment;
}

}  // namespace

bool PartitionCatalog::add(RemoteSegment segment) {
  if (segment.state != SegmentState::copy_started) return false;
  if (const SegmentPtr known = find(segment.id)) {
    if (known->state != SegmentState::copy_started) return false;
    erase(*known);
  } else if (std::ranges::contains(last_deleted_, segment.id)) {
    return false;
  }
  if (!summary_) {
    insert(std::move(segment));
    return true;
  }
  std::vector<uint64_t>& hashes = summary_->id_hashes;
  const auto place = std::ranges::lower_bound(hashes, hash_of_id(segment.id));
  if (place != hashes.end() && *place == hash_of_id(segment.id)) return false;
  hashes.insert(place, hash_of_id(segment.id));
  summary_->last_started = std::make_shared<const RemoteSegment>(std::move(segment));
  return true;
}

bool PartitionCatalog::update(const SegmentUpdate& update, const Headers& headers) {
  if (update.state == SegmentState::delete_started && newest_finished_ && newest_finished_->id == update.id)
    newest_finished_ = nullptr;
  if (summary_) return update_summary(*summary_, update);
  const SegmentPtr known = find(update.id);
  if (!known || !is_allowed_update(known->state, update.state)) return false;
  erase(*known);
  if (update.state == SegmentState::delete_finished) {
    remember_deletion(update.id);
    return true;
  }
  const bool ends_copy = known->state == SegmentState::copy_finished && update.state == SegmentState::delete_started;
  const bool has_expired = headers.log_start && known->end_offset <= headers.log_start->offset;
  if (ends_copy && (has_expired || headers.deletion != DeletionCause::garbage)) note_deletion(*known);
  insert(updated(*known, update));
  if (update.state == SegmentState::copy_finished) newest_finished_ = find(update.id);
  return true;
}

bool PartitionCatalog::update_summary(Summary& summary, const SegmentUpdate& update) {
  const auto known = std::ranges::equal_range(summary.id_hashes, hash_of_id(update.id));
  if (known.empty()) return false;
  if (summary.last_started && summary.last_started->id == update.id) {
    if (update.state == SegmentState::copy_finished)
      newest_finished_ = std::make_shared<const RemoteSegment>(updated(*summary.last_started, update));
    summary.last_started = nullptr;
  }
  if (update.state == SegmentState::delete_finished) {
    summary.id_hashes.erase(known.begin());
    if (summary.id_hashes.empty()) summary.id_hashes.shrink_to_fit();
    remember_deletion(update.id);
  }
  return true;
}

bool PartitionCatalog::note(const Headers& headers) {
  bool is_new = headers.deletion == DeletionCause::topic_deleted && !std::exchange(is_topic_deleted_, true);
  if (!headers.log_start || headers.log_start->offset == 0) return is_new;
  const LogStart start = *headers.log_start;
  int64_t& highest = log_starts_[start.leader_epoch];
  is_new |= start.offset > highest;
  highest = std::max(highest, start.offset);
  // This entry passes all that they pass.
  std::erase_if(log_starts_, [&](auto& one) { return one.first < start.leader_epoch && one.second <= start.offset; });
  return is_new;
}

void PartitionCatalog::summarize() {
  if (summary_) return;
  Summary& summary = summary_.emplace();
  for (const auto& [id, segment] : std::exchange(by_id_, {})) summary.id_hashes.push_back(hash_of_id(id));
  std::ranges::sort(summary.id_hashes);
  finished_ = {};
  unfinished_.clear();
}

void PartitionCatalog::remember_deletion(const Uuid& id) {
  if (last_deleted_.size() == remembered_deletions) last_deleted_.erase(last_deleted_.begin());
  last_deleted_.push_back(id);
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

Result<std::optional<TopicIdPartition>> Catalog::apply(BytesView value, const Headers& headers) {
  TRY(Event event, decode_event(value));
  return apply_event(std::move(event), headers);
}

std::optional<TopicIdPartition> Catalog::apply_event(Event event, const Headers& headers) {
  const auto partition = event_partition(event);
  if (!partition) return std::nullopt;
  auto* segment = std::get_if<RemoteSegment>(&event);
  const bool starts = segment != nullptr && segment->state == SegmentState::copy_started;
  if (!starts && !partitions_.contains(*partition)) return std::nullopt;
  const auto [entry, is_new] = partitions_.try_emplace(*partition);
  PartitionCatalog& known = entry->second;
  if (is_new && needs_segments && !needs_segments(*partition)) known.summarize();
  const bool has_news = known.note(headers);
  const bool is_applied =
      segment ? known.add(std::move(*segment)) : known.update(std::get<SegmentUpdate>(event), headers);
  return has_news || is_applied ? partition : std::nullopt;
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
