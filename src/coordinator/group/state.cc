// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/group/state.h"

namespace castellan::group {

bool is_empty(const Group& group) {
  if (const auto* classic = std::get_if<ClassicGroup>(&group)) return classic->is(ClassicState::EMPTY);
  return std::get<ModernGroup>(group).members.empty();
}

const std::string& id_of(const Group& group) {
  const auto* modern = std::get_if<ModernGroup>(&group);
  return modern ? modern->id : std::get<ClassicGroup>(group).id();
}

GroupType type_of(const Group& group) {
  const auto* modern = std::get_if<ModernGroup>(&group);
  return modern ? modern->type : GroupType::CLASSIC;
}

std::string_view state_of(const Group& group) {
  const auto* modern = std::get_if<ModernGroup>(&group);
  return modern ? modern->state() : state_name(std::get<ClassicGroup>(group).state());
}

Result<void> check_type(const GroupPointer& group, const std::string& id, GroupType type) {
  if (!group) return fail(ErrorCode::GROUP_ID_NOT_FOUND, "Group {} not found.", id);
  if (type_of(*group) != type) return fail(ErrorCode::GROUP_ID_NOT_FOUND, "Group {} is not a {} group.", id, type_name(type));
  return {};
}

GroupPointer State::find(const std::string& id) const {
  const auto found = groups_.find(id);
  return found == groups_.end() ? nullptr : found->second;
}

void State::set_group(const std::string& id, GroupPointer group, Journal& journal) {
  journal.push_back(GroupChange{id, find(id)});
  if (group) groups_[id] = std::move(group);
  else groups_.erase(id);
}

void State::commit_offset(int64_t producer_id, const OffsetKey& key, OffsetAndMetadata value, Journal& journal) {
  value.record_offset = last_record_offset_ = std::max(value.record_offset, last_record_offset_ + 1);
  if (producer_id < 0) return journal.push_back(OffsetChange{key, offsets_.put(key, std::move(value)), {}});
  journal.push_back(PendingChange{producer_id, key, offsets_.remove_pending(producer_id, key)});
  offsets_.put_pending(producer_id, key, std::move(value));
}

void State::end_transaction(int64_t producer_id, bool commit, Journal& journal) {
  while (offsets_.pending().contains(producer_id)) {
    const OffsetKey key = offsets_.pending().at(producer_id).begin()->first;
    OffsetAndMetadata value = *offsets_.remove_pending(producer_id, key);
    const OffsetAndMetadata* existing = offsets_.find(key);
    if (commit && (!existing || value.record_offset > existing->record_offset))
      journal.push_back(OffsetChange{key, offsets_.put(key, value), {}});
    journal.push_back(PendingChange{producer_id, key, std::move(value)});
  }
}

void State::remove_offset(const OffsetKey& key, Journal& journal) {
  auto previous = offsets_.remove(key);
  journal.push_back(OffsetChange{key, std::move(previous), offsets_.remove_pending(key)});
}

void State::roll_back(const Journal& journal, std::vector<GroupPointer>& discarded) {
  for (auto change = journal.rbegin(); change != journal.rend(); ++change) {
    if (const auto* offset = std::get_if<OffsetChange>(&*change)) {
      if (offset->previous) offsets_.put(offset->key, *offset->previous);
      else offsets_.remove(offset->key);
      for (const auto& pending : offset->removed_pending) offsets_.put_pending(pending.producer_id, offset->key, pending.value);
    } else if (const auto* pending = std::get_if<PendingChange>(&*change)) {
      if (pending->previous) offsets_.put_pending(pending->producer_id, pending->key, *pending->previous);
      else offsets_.remove_pending(pending->producer_id, pending->key);
    } else {
      const auto& group = std::get<GroupChange>(*change);
      if (GroupPointer now = find(group.id)) discarded.push_back(std::move(now));
      if (group.previous) groups_[group.id] = group.previous;
      else groups_.erase(group.id);
    }
  }
}

GroupPointer CommittedView::find(const std::string& id) const {
  const Change* change = uncommitted_.groups.oldest(id);
  return change ? std::get<GroupChange>(*change).previous : state_.find(id);
}

std::vector<const Group*> CommittedView::groups() const {
  std::vector<const Group*> groups;
  const auto& changes = uncommitted_.groups.entries();
  auto change = changes.begin();
  for (auto latest = state_.groups().begin(); latest != state_.groups().end() || change != changes.end();) {
    if (change == changes.end() || (latest != state_.groups().end() && latest->first < change->first)) {
      groups.push_back((latest++)->second.get());
      continue;
    }
    if (latest != state_.groups().end() && latest->first == change->first) ++latest;
    if (const GroupPointer& previous = std::get<GroupChange>(*change->second).previous) groups.push_back(previous.get());
    change = changes.upper_bound(change->first);
  }
  return groups;
}

std::optional<OffsetAndMetadata> CommittedView::offset(const OffsetKey& key) const {
  if (const Change* change = uncommitted_.offsets.oldest(key)) return std::get<OffsetChange>(*change).previous;
  const OffsetAndMetadata* value = state_.offsets().find(key);
  return value ? std::optional(*value) : std::nullopt;
}

const TopicOffsets& CommittedView::offsets_of(const std::string& group, TopicOffsets& offsets) const {
  const TopicOffsets* now = state_.offsets().find_group(group);
  const auto& changes = uncommitted_.offsets.entries();
  auto at = changes.lower_bound({group, "", INT32_MIN});
  if (now && (at == changes.end() || at->first.group != group)) return *now;
  if (now) offsets = *now;
  for (; at != changes.end() && at->first.group == group; at = changes.upper_bound(at->first)) {
    const OffsetKey& key = at->first;
    const auto& value = std::get<OffsetChange>(*at->second).previous;
    if (value) {
      offsets[key.topic][key.partition] = *value;
    } else if (const auto topic = offsets.find(key.topic); topic != offsets.end()) {
      topic->second.erase(key.partition);
      if (topic->second.empty()) offsets.erase(topic);
    }
  }
  return offsets;
}

}  // namespace castellan::group
