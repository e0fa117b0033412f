// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/state/leader_session.h"

#include <algorithm>

#include "protocol/wire/messages/fetch_request.h"

namespace castellan::partition {

void LeaderSession::set(const TopicIdPartition& key, const FetchPosition& position) {
  const auto [place, is_new] = entries_.try_emplace(key, Entry{position});
  Entry& entry = place->second;
  if (!is_new && entry.position == position) return;
  if (position.offset > entry.position.offset) entry.last_served = requests_;
  entry.position = position;
  if (!std::exchange(entry.has_changed, true)) changed_.push_back(key);
  if (is_new) forgotten_.erase(key);
}

void LeaderSession::remove(const TopicIdPartition& key) {
  if (entries_.erase(key) > 0) forgotten_.insert(key);
}

const FetchPosition* LeaderSession::position(const TopicIdPartition& key) const {
  const auto found = entries_.find(key);
  return found == entries_.end() ? nullptr : &found->second.position;
}

const FetchPosition* LeaderSession::asked(const TopicIdPartition& key) const {
  const auto found = entries_.find(key);
  return found == entries_.end() || found->second.has_changed ? nullptr : &found->second.position;
}

std::vector<TopicIdPartition> LeaderSession::keys() const {
  std::vector<TopicIdPartition> keys;
  keys.reserve(entries_.size());
  for (const auto& [key, entry] : entries_) keys.push_back(key);
  std::ranges::sort(keys);
  return keys;
}

void LeaderSession::fill(wire::FetchRequest& request) {
  if (std::exchange(restarts_, false)) next_epoch_ = epoch_of_a_new_session;
  const bool is_full = next_epoch_ == epoch_of_a_new_session;
  request.session_id = session_id_;  // makes the leader drop the abandoned session
  request.session_epoch = next_epoch_;
  const auto name = [&request](const TopicIdPartition& key, Entry& entry) {
    entry.has_changed = false;
    const FetchPosition& position = entry.position;
    if (request.topics.empty() || request.topics.back().topic_id != key.topic.value)
      request.topics.emplace_back().topic_id = key.topic.value;
    auto& to = request.topics.back().partitions.emplace_back();
    to.partition = key.index;
    to.current_leader_epoch = position.leader_epoch;
    to.fetch_offset = position.offset;
    to.last_fetched_epoch = position.last_fetched_epoch;
    to.log_start_offset = position.log_start_offset;
    to.partition_max_bytes = position.max_bytes;
    to.replica_directory_id = position.directory;
  };
  ++requests_;
  if (is_full) {
    // The leader fills its response in this order, and without a session it cannot rotate the partitions itself.
    std::vector<std::pair<uint64_t, TopicIdPartition>> order;
    order.reserve(entries_.size());
    for (const auto& [key, entry] : entries_) order.emplace_back(entry.last_served, key);
    std::ranges::sort(order);
    for (const auto& [served, key] : order) name(key, entries_.at(key));
  } else {
    std::ranges::sort(changed_);
    for (const auto& key : changed_) {
      const auto found = entries_.find(key);
      if (found != entries_.end() && found->second.has_changed) name(key, found->second);
    }
    for (const auto& key : forgotten_) {
      if (request.forgotten_topics_data.empty() || request.forgotten_topics_data.back().topic_id != key.topic.value) {
        request.forgotten_topics_data.emplace_back().topic_id = key.topic.value;
      }
      request.forgotten_topics_data.back().partitions.push_back(key.index);
    }
  }
  changed_.clear();
  forgotten_.clear();
}

bool LeaderSession::on_response(ErrorCode error, int32_t session_id) {
  if (error != ErrorCode::NONE) {
    const bool known = error != ErrorCode::FETCH_SESSION_ID_NOT_FOUND;
    if (!known) session_id_ = 0;
    next_epoch_ = epoch_of_a_new_session;
    return false;
  }
  if (session_id == 0) {  // the leader has no room for a session: each request names everything, and asks again
    session_id_ = 0;
    next_epoch_ = epoch_of_a_new_session;
  } else if (next_epoch_ == epoch_of_a_new_session) {
    session_id_ = session_id;
    next_epoch_ = 1;
  } else {
    next_epoch_ = next_epoch_ == INT32_MAX ? 1 : next_epoch_ + 1;
  }
  return true;
}

void LeaderSession::on_no_response() { next_epoch_ = epoch_of_a_new_session; }

}  // namespace castellan::partition
