// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/produce/unacknowledged_batches.h"

#include <algorithm>

#include "common/base/planted_fault.h"

namespace castellan::broker {

ReleasedRequest::ReleasedRequest(Logs logs) : logs_(std::move(logs)) {
  std::ranges::sort(logs_, {}, &Logs::value_type::first);
}

const LogTenure* ReleasedRequest::tenure_of(const TopicIdPartition& partition) const {
  const auto found = std::ranges::lower_bound(logs_, partition, {}, &Logs::value_type::first);
  return found != logs_.end() && found->first == partition ? &found->second : nullptr;
}

void ReleasedRequest::end() {
  std::unique_lock lock(mutex_);
  has_ended_ = true;
  const auto waiters = std::exchange(waiters_, {});
  lock.unlock();
  for (const auto& then : waiters) then();
}

void ReleasedRequest::when_ended(std::function<void()> then) {
  if (const std::lock_guard lock(mutex_); !has_ended_) return waiters_.push_back(std::move(then));
  then();
}

void UnacknowledgedBatches::add(std::shared_ptr<ReleasedRequest> request) {
  requests_.erase(requests_.begin(), std::ranges::find_if_not(requests_, &ReleasedRequest::has_ended));
  requests_.push_back(std::move(request));
}

bool UnacknowledgedBatches::has_waiting() const { return !std::ranges::all_of(requests_, &ReleasedRequest::has_ended); }

// The response of an ended request is not sent before those of all earlier ones.
ReleasedRequest* UnacknowledgedBatches::find_obstacle(const TopicIdPartition& partition, LogTenure tenure,
                                                      bool is_retry_recognised) const {
  ReleasedRequest* last_waiting = nullptr;
  ReleasedRequest* obstacle = nullptr;
  for (const auto& earlier : requests_) {
    const bool is_waiting = !earlier->has_ended();
    if (is_waiting) last_waiting = earlier.get();
    const LogTenure* found = last_waiting ? earlier->tenure_of(partition) : nullptr;
    if (!found) continue;
    const bool may_be_lost = is_waiting && *found != tenure && !planted(Fault::batch_follows_lost_batch);
    if (may_be_lost || !is_retry_recognised) obstacle = last_waiting;
  }
  return obstacle;
}

}  // namespace castellan::broker
