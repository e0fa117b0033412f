// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a leader needs of a follower's fetches, and when it can do without them.

#include <algorithm>

#include "common/base/planted_fault.h"
#include "replica/state/partition_state.h"

namespace castellan::partition {

// The fetch is from before the follower's restart, when it may have had more than it has now.
bool PartitionState::is_outdated(NodeId replica, int64_t broker_epoch) const {
  const auto info = std::ranges::find(metadata_.replicas, replica, &ReplicaInfo::id);
  return broker_epoch != -1 && broker_epoch < info->broker_epoch;
}

bool PartitionState::can_join(NodeId replica) const {
  if (pending_ || in_isr(replica) || !is_eligible(replica)) return false;
  // Below min.insync.replicas the high watermark stands still, and any number of records with acks=1 can lie above it.
  // A member of the ISR may be elected. The join of a new replica may also end the reassignment, which deletes this
  // log.
  const bool is_added = std::ranges::find(metadata_.replicas, replica, &ReplicaInfo::id)->is_added;
  if ((is_added || check_append() != ErrorCode::NONE) && !followers_.at(replica).has_reached_end) return false;
  return followers_.at(replica).log_end >= std::max(high_watermark_, leader_epoch_start_) ||
         planted(Fault::isr_joined_behind);
}

// The high watermark may wait for time to pass, and a fetch is what checks that most often.
bool PartitionState::may_idle(NodeId replica, const FollowerProgress& follower) const {
  return follower.log_end == log_end_ && high_watermark_ == log_end_ && !is_outdated(replica, follower.broker_epoch) &&
         !can_join(replica);
}

bool PartitionState::begin_idle(const FollowerFetch& fetch, std::shared_ptr<const RepeatedFetch> repeated) {
  const auto found = followers_.find(fetch.replica);
  if (found == followers_.end()) return false;
  FollowerProgress& follower = found->second;
  const bool is_noted = follower.log_end == fetch.fetch_offset && follower.log_start == fetch.log_start_offset &&
                        follower.broker_epoch == fetch.broker_epoch;
  // A partition is in two sessions for a moment when it changes its fetcher. The first one keeps it.
  const bool is_taken = follower.repeated && !follower.repeated->has_ended();
  if (!is_noted || is_taken || !may_idle(fetch.replica, follower)) return false;
  end_idle(follower);
  follower.repeated = std::move(repeated);
  return true;
}

FetchTime PartitionState::last_fetch(const FollowerProgress& follower) const {
  const FetchTime repeated = follower.repeated ? follower.repeated->last() : FetchTime{};
  if (repeated.at <= follower.last_fetch.at) return follower.last_fetch;
  return {repeated.at, std::min(repeated.max_wait, lag_max_)};
}

bool PartitionState::end_idle(FollowerProgress& follower) const {
  if (!follower.repeated) return false;
  const FetchTime last = last_fetch(follower);
  if (last.at > follower.last_fetch.at && !planted(Fault::idle_fetches_not_counted)) {
    follower.last_fetch = last;
    follower.caught_up = std::max(follower.caught_up, last.at);
    follower.leader_end_at_last_fetch = follower.log_end;
  }
  return !std::exchange(follower.repeated, nullptr)->has_ended();
}

Effects PartitionState::end_idle_fetches() {
  Effects effects;
  for (auto& [id, follower] : followers_) {
    if (follower.repeated && !may_idle(id, follower)) effects.followers_changed |= end_idle(follower);
  }
  return effects;
}

bool PartitionState::needs_time() const {
  if (role_ != Role::LEADER || followers_.empty()) return false;
  const auto lags = [this](const auto& entry) { return entry.second.log_end != log_end_ && in_isr(entry.first); };
  return pending_ || high_watermark_ < log_end_ || std::ranges::any_of(followers_, lags);
}

}  // namespace castellan::partition
