// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The raft loop's part in a change of feature levels: it reports which controllers still fetch, and it deletes the
// segments from before a downgrade.
//
// The deletion has three steps. Each one looks at the log as it is, because a truncation can undo the first:
//   1. roll, so that a segment starts at or after the downgrade;
//   2. ask for a snapshot that covers all segments before that one;
//   3. start the log at the snapshot.

#include <algorithm>

#include "common/logging/logger.h"
#include "metadata/quorum/raft_loop.h"

namespace castellan::quorum {

// A controller that runs fetches every half second, and finds a new leader within a few fetch timeouts.
Duration RaftLoop::fetcher_timeout() const {
  return std::max<Duration>(std::chrono::seconds(10), 3 * core_config_.fetch_timeout);
}

void RaftLoop::note_fetch(const raft::RequestBody& request) {
  const auto* fetch = std::get_if<raft::FetchRequest>(&request);
  const auto* fetch_snapshot = std::get_if<raft::FetchSnapshotRequest>(&request);
  if (!fetch && !fetch_snapshot) return;
  const MonotonicTime time = now().monotonic;
  const bool is_new =
      last_fetches_.insert_or_assign(fetch ? fetch->replica.id : fetch_snapshot->replica.id, time).second;
  if (is_new) std::erase_if(last_fetches_, [&](const auto& entry) { return time - entry.second > fetcher_timeout(); });
}

void RaftLoop::post_list_fetchers(std::function<void(Fetchers)> done) {
  surroundings_.raft.post([this, done = std::move(done)] {
    const MonotonicTime time = now().monotonic;
    Fetchers fetchers{.is_complete = time - leads_since_ > fetcher_timeout(), .ids = {}};
    for (const auto& [id, last] : last_fetches_) {
      if (time - last <= fetcher_timeout()) fetchers.ids.insert(id);
    }
    for (const auto& [id, voter] : core_->voters()) {
      const auto last = last_fetches_.find(id);
      const MonotonicTime since = last == last_fetches_.end() ? leads_since_ : std::max(leads_since_, last->second);
      if (id != core_config_.id && time - since > core_config_.fetch_timeout) fetchers.silent_voters.insert(id);
    }
    done(std::move(fetchers));
  });
}

void RaftLoop::post_downgraded(Offset end, bool at_next_cleaning) {
  surroundings_.raft.post([this, end, at_next_cleaning] {
    downgrade_ = PendingDowngrade{.end = end, .waits_for_cleaning = at_next_cleaning};
    continue_downgrade();
  });
}

// In a task of its own: the log agrees with the core only when all actions of a step are performed.
void RaftLoop::continue_downgrade() {
  if (!downgrade_ || downgrade_->waits_for_cleaning || std::exchange(downgrade_->is_posted, true)) return;
  surroundings_.raft.post([this] {
    if (!downgrade_) return;
    downgrade_->is_posted = false;
    delete_segments_before_downgrade();
  });
}

void RaftLoop::roll_after_downgrade() {
  if (!downgrade_ || downgrade_->waits_for_cleaning) return;
  const int64_t end = downgrade_->end.value;
  if (log_->segments().active_offset() >= end || log_->log_end_offset() < end) return;
  // A power loss must not leave a hole in a log that votes. Such a log is synced before each append.
  if (core_config_.can_become_voter && log_->recovery_point() < log_->log_end_offset()) return;
  const auto rolled = log_->roll(now().wall);
  if (rolled) return;
  if (!io::is_shortage(rolled.error())) return fail_node(rolled.error().message);
  downgrade_->waits_for_cleaning = true;
  print(logging::Level::warn, fmt::format("metadata log: {}; tried again in a minute", rolled.error().message));
}

void RaftLoop::delete_segments_before_downgrade() {
  if (!core_ || failed_ || shut_down_) return;
  roll_after_downgrade();
  const Offset end = downgrade_->end;
  if (failed_ || downgrade_->waits_for_cleaning || log_->segments().active_offset() < end.value) return;

  const auto segments = log_->segments().list();
  const Offset needed{std::ranges::lower_bound(segments, end.value, {}, &log::SegmentInfo::base_offset)->base_offset};
  const auto newest = core_->log().latest_snapshot();
  if (!newest || newest->offset < needed) {
    if (std::exchange(downgrade_->snapshot_requested_at, needed) != needed)
      tell([needed](QuorumListener& listener) { listener.on_snapshot_requested(needed); });
    return;
  }

  const Offset start = newest->offset;
  if (!core_->may_clean_to(start) || !delete_log_before(start)) return;
  if (log_->segments().first_offset() < end.value) {
    downgrade_->waits_for_cleaning = true;  // the disk is full
  } else {
    downgrade_.reset();
    tell([end, start](QuorumListener& listener) { listener.on_old_segments_deleted(end, start); });
  }
  step(raft::LogCleaned{start});
}

}  // namespace castellan::quorum
