// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/group/offsets.h"

namespace castellan::group {

const OffsetAndMetadata* Offsets::find(const OffsetKey& key) const {
  const TopicOffsets* topics = find_group(key.group);
  if (!topics) return nullptr;
  const auto topic = topics->find(key.topic);
  if (topic == topics->end()) return nullptr;
  const auto partition = topic->second.find(key.partition);
  return partition == topic->second.end() ? nullptr : &partition->second;
}

const TopicOffsets* Offsets::find_group(const std::string& group) const {
  const auto found = by_group_.find(group);
  return found == by_group_.end() ? nullptr : &found->second;
}

const std::set<std::string>* Offsets::groups_of(const std::string& topic) const {
  const auto found = groups_by_topic_.find(topic);
  return found == groups_by_topic_.end() ? nullptr : &found->second;
}

std::optional<OffsetAndMetadata> Offsets::put(const OffsetKey& key, OffsetAndMetadata value) {
  PartitionOffsets& partitions = by_group_[key.group][key.topic];
  if (partitions.empty()) groups_by_topic_[key.topic].insert(key.group);
  auto [slot, is_new] = partitions.try_emplace(key.partition);
  std::optional<OffsetAndMetadata> previous;
  if (!is_new) previous = std::move(slot->second);
  slot->second = std::move(value);
  return previous;
}

std::optional<OffsetAndMetadata> Offsets::remove(const OffsetKey& key) {
  const auto group = by_group_.find(key.group);
  if (group == by_group_.end()) return std::nullopt;
  const auto topic = group->second.find(key.topic);
  if (topic == group->second.end()) return std::nullopt;
  const auto partition = topic->second.find(key.partition);
  if (partition == topic->second.end()) return std::nullopt;
  std::optional<OffsetAndMetadata> previous = std::move(partition->second);
  topic->second.erase(partition);
  if (topic->second.empty()) {
    const auto groups = groups_by_topic_.find(key.topic);
    groups->second.erase(key.group);
    if (groups->second.empty()) groups_by_topic_.erase(groups);
    group->second.erase(topic);
  }
  if (group->second.empty()) by_group_.erase(group);
  return previous;
}

void Offsets::put_pending(int64_t producer_id, const OffsetKey& key, OffsetAndMetadata value) {
  pending_[producer_id][key] = std::move(value);
  pending_producers_[key].insert(producer_id);
}

std::optional<OffsetAndMetadata> Offsets::remove_pending(int64_t producer_id, const OffsetKey& key) {
  const auto producers = pending_producers_.find(key);
  if (producers == pending_producers_.end() || producers->second.erase(producer_id) == 0) return std::nullopt;
  if (producers->second.empty()) pending_producers_.erase(producers);
  const auto transaction = pending_.find(producer_id);
  auto removed = transaction->second.extract(key);
  if (transaction->second.empty()) pending_.erase(transaction);
  return std::move(removed.mapped());
}

std::vector<Offsets::Pending> Offsets::remove_pending(const OffsetKey& key) {
  std::vector<Pending> removed;
  while (has_pending(key)) {
    const int64_t producer_id = *pending_producers_.at(key).begin();
    removed.push_back({producer_id, *remove_pending(producer_id, key)});
  }
  return removed;
}

bool Offsets::has_pending_in_group(const std::string& group) const {
  const auto first = pending_producers_.lower_bound({group, "", INT32_MIN});
  return first != pending_producers_.end() && first->first.group == group;
}

std::vector<OffsetKey> Offsets::pending_keys(const std::string& group) const {
  std::vector<OffsetKey> keys;
  for (auto at = pending_producers_.lower_bound({group, "", INT32_MIN}); at != pending_producers_.end() && at->first.group == group; ++at)
    keys.push_back(at->first);
  return keys;
}

}  // namespace castellan::group
