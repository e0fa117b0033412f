// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What goes by itself: offsets that are older than the retention, groups without members and offsets,
// and the offsets of deleted topics.
#include <algorithm>
#include <unordered_map>

#include "common/base/saturating.h"
#include "coordinator/group/modern_groups.h"
#include "coordinator/group/shard.h"

namespace castellan::group {

namespace {

// One batch holds about this many tombstones; a group's own come together.
constexpr size_t records_per_operation = 1'000;
// About so many groups, topics and offsets are handled in one step. A deletion steps all shards at once.
constexpr size_t checked_per_step = 2'000;
constexpr size_t removed_at_once = 20;

bool belongs_to(const OffsetAndMetadata& value, const Uuid& topic_id) { return value.topic_id.is_zero() || value.topic_id == topic_id; }

// The time from which the retention of an offset counts, none when it does not run now.
std::optional<int64_t> retention_start(const Group& any, const OffsetAndMetadata& value) {
  const auto* classic = std::get_if<ClassicGroup>(&any);
  if (!classic) return value.commit_timestamp;  // of whatever its members are not subscribed to
  const ClassicGroup& group = *classic;
  if (!group.protocol_type()) return value.commit_timestamp;  // commits of a consumer that is in no group
  if (group.is(ClassicState::EMPTY)) return group.state_timestamp() >= 0 ? group.state_timestamp() : value.commit_timestamp;
  if (group.uses_consumer_protocol() && group.subscribed_topics() && group.is(ClassicState::STABLE)) return value.commit_timestamp;
  return std::nullopt;
}

}  // namespace

void Shard::on_retention_check(const std::string& first_group) {
  if (first_group.empty()) {
    schedule(TimerKey::Kind::RETENTION, "", "", std::max<int64_t>(configuration_.retention_check_interval.count(), 1));
    modern_->forget_deleted_share_groups();
  }
  Operation operation;
  size_t checked = 0;
  for (auto next = state_.groups().lower_bound(first_group); next != state_.groups().end();) {
    const auto [id, group] = *next++;  // a copy: the group may be removed
    if (checked++ >= checked_per_step) {
      schedule(TimerKey::Kind::RETENTION, id, "", 1);
      break;
    }
    if (type_of(*group) == GroupType::SHARE) continue;  // those have no offsets here
    const ClassicGroup* classic = as_classic(group);
    const ModernGroup* modern = as_modern(group);
    std::vector<OffsetKey> expired;
    bool all_expired = true;
    if (const TopicOffsets* offsets = state_.offsets().find_group(id)) {
      for (const auto& [topic, partitions] : *offsets) {
        const bool subscribed = classic ? classic->is_subscribed_to(topic) : modern->is_subscribed_to(topic);
        checked += partitions.size();
        for (const auto& [partition, value] : partitions) {
          const auto start = retention_start(*group, value);
          const bool is_old = value.expire_timestamp >= 0 ? wall_ms() >= value.expire_timestamp
                                                          : start && saturating_subtract(wall_ms(), *start) >= configuration_.offsets_retention.count();
          OffsetKey key{id, topic, partition};
          if (start && is_old && !subscribed && !state_.offsets().has_pending(key)) expired.push_back(std::move(key));
          else all_expired = false;
        }
      }
    }
    activity_.offset_expirations += expired.size();
    if (!expired.empty()) note(id, fmt::format("{} offset(s) expired (offsets.retention.minutes)", expired.size()), true);
    for (const OffsetKey& key : expired) {
      operation.records.push_back(offset_tombstone(key));
      state_.remove_offset(key, operation.journal);
    }
    const bool empty = classic ? classic->is(ClassicState::EMPTY) : modern->members.empty();
    if (all_expired && empty && !state_.offsets().has_pending_in_group(id)) remove_group(id, operation);
    if (operation.records.size() >= records_per_operation) write(std::exchange(operation, {}), std::nullopt);
  }
  write(std::move(operation), std::nullopt);
}

void Shard::on(const TopicsDeleted& deleted) {
  modern_->on_topics_deleted(deleted);
  if (!state_.offsets().pending().empty()) {
    std::unordered_map<std::string_view, Uuid> ids;
    for (const DeletedTopic& topic : deleted.topics) ids.emplace(topic.name, topic.id);
    std::set<OffsetKey> gone;
    for (const auto& [producer_id, offsets] : state_.offsets().pending()) {
      for (const auto& [key, value] : offsets)
        if (const auto id = ids.find(key.topic); id != ids.end() && belongs_to(value, id->second)) gone.insert(key);
    }
    Operation operation;
    for (const OffsetKey& key : gone) {
      operation.records.push_back(offset_tombstone(key));
      state_.remove_offset(key, operation.journal);
      if (operation.records.size() >= records_per_operation) write(std::exchange(operation, {}), std::nullopt);
    }
    write(std::move(operation), std::nullopt);
  }
  if (state_.offsets().all().empty()) return;
  deleted_topics_.insert(deleted_topics_.end(), deleted.topics.begin(), deleted.topics.end());
  remove_offsets_of_deleted_topics(removed_at_once);
}

void Shard::remove_offsets_of_deleted_topics(size_t budget) {
  Operation operation;
  for (size_t work = 0; !deleted_topics_.empty() && work + operation.records.size() < budget; ++work) {
    const DeletedTopic& topic = deleted_topics_.front();
    const auto* groups = state_.offsets().groups_of(topic.name);
    if (!groups || *groups->rbegin() < next_group_of_deleted_topic_) {
      deleted_topics_.pop_front();
      next_group_of_deleted_topic_.clear();
      continue;
    }
    const std::string group = *groups->lower_bound(next_group_of_deleted_topic_);
    next_group_of_deleted_topic_ = group + '\0';
    std::vector<OffsetKey> gone;
    for (const auto& [partition, value] : state_.offsets().find_group(group)->at(topic.name))
      if (belongs_to(value, topic.id)) gone.push_back({group, topic.name, partition});
    for (const OffsetKey& key : gone) {
      operation.records.push_back(offset_tombstone(key));
      state_.remove_offset(key, operation.journal);
    }
  }
  write(std::move(operation), std::nullopt);
  if (!deleted_topics_.empty()) schedule(TimerKey::Kind::DELETED_TOPICS, "", "", 1);
}

// A topic may be created again under the same name before the old offsets are removed.
bool Shard::is_about_to_be_removed(const OffsetKey& key, const OffsetAndMetadata& value) const {
  if (deleted_topics_.empty()) return false;
  if (!value.topic_id.is_zero()) return value.topic_id != metadata_.topic_id(key.topic);
  return std::ranges::count(deleted_topics_, key.topic, &DeletedTopic::name) > 0;
}

}  // namespace castellan::group
