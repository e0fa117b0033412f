// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What follows for partitions while there is no lease. How it is obtained is in lease_renewal.cc.

#include "broker/lease.h"

#include <spdlog/spdlog.h>

#include "broker/broker.h"
#include "broker/electable_replicas.h"
#include "common/base/planted_fault.h"
#include "replica/manager/partitions.h"

namespace castellan::broker {

namespace {

constexpr std::chrono::milliseconds lease_check_interval{250};

}  // namespace

Duration Lease::follower_timeout() const {
  const auto& server = broker_.server();
  const Duration of_followers =
      std::min<Duration>(longest_fetch_wait_.load(), server.milliseconds("replica.lag.time.max.ms"));
  return std::max<Duration>(of_followers, server.milliseconds("replica.fetch.wait.max.ms")) + std::chrono::seconds(1);
}

// Followers cannot be blamed for the time in which this process did not read their requests.
void Lease::note_running(MonotonicTime now) {
  // A timer that is this late shows a pause. A session ends no sooner after the lease.
  const Duration pause = std::min<Duration>(std::chrono::seconds(1), term_.length() / 4);
  if (now < timer_due_ + pause) return;
  timer_due_ = observing_since_ = resumed_at_ = now;
}

bool Lease::covers_without_lease(const store::Partition& partition, int64_t end_offset, MonotonicTime appended_at,
                                 Now now) {
  if (planted(Fault::silence_taken_for_pause)) return false;
  note_running(now.monotonic);
  if (!enabled_ && now.monotonic >= resumed_at_ + min_wait) return true;
  if (!lost_at_) check();  // the timer has not run yet, or the wall clock has ended the lease
  const int64_t replicated = electable_progress(partition).log_end;
  if (appended_at >= resumed_at_ || replicated == INT64_MAX) return replicated >= end_offset;
  // A Fetch that has waited in its socket through the pause does not show that its sender still follows.
  return replicated >= end_offset && now.monotonic >= resumed_at_ + 2 * follower_timeout() &&
         !is_isolated_without_lease(partition, now);
}

bool Lease::is_isolated_without_lease(const store::Partition& partition, Now now) {
  note_running(now.monotonic);
  if (!enabled_ || !lost_at_ || !partition.leads()) return false;
  const MonotonicTime last_fetch = std::max(electable_progress(partition).last_fetch, observing_since_);
  return now.monotonic > last_fetch + follower_timeout();
}

void Lease::check() {
  published_.set(term_);
  const Now now = broker_.now();
  note_running(now.monotonic);
  const bool held = is_held(now);
  if (held && std::exchange(warned_, false)) spdlog::info("broker {} holds its lease again", broker_.node_id());
  if (!held && !lost_at_) {
    lost_at_ = observing_since_ = now.monotonic;
    // Requests that waited before are not in `waiting` yet.
    for (const auto& [id, partition] : broker_.partitions().all()) {
      if (partition->leads()) partition->waiting.look();
    }
  }
  if (!held && enabled_ && now.monotonic >= *lost_at_ + follower_timeout() && !std::exchange(warned_, true)) {
    spdlog::warn(
        "broker {} has no lease: no controller confirms that it is unfenced. It acknowledges a record only when every "
        "replica that could be elected has fetched it. Check the controllers and the network to them",
        broker_.node_id());
  }
  if (held) lost_at_.reset();
  waiting.look();
  broker_.deadlines().cancel(timer_);
  timer_due_ = held ? term_.expires_at() : now.monotonic + lease_check_interval;
  timer_ = broker_.deadlines().add(timer_due_, [this] { check(); });
}

}  // namespace castellan::broker
