// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Raft assumes that every leader has all committed records. An operator can break that: with an empty volume, an old
// copy, or `castellan quorum recover`. The leader then has another history of the metadata. The core sees that in the
// positions, and the shell decides by the records (metadata/quorum/raft_tail.cc). Positions do not show two histories
// that use the same epoch: metadata/quorum/raft_history.cc does.

#include <algorithm>

#include "common/base/check.h"
#include "common/base/planted_fault.h"
#include "metadata/raft/core.h"
#include "metadata/raft/rebuild_advice.h"

namespace castellan::raft {
namespace {

// Within one log, a later epoch has higher offsets.
bool can_be_in_one_log(LogPosition a, LogPosition b) {
  return a.epoch == b.epoch || std::min(a, b).offset < std::max(a, b).offset;
}

// A value of the latest snapshot is recorded at that snapshot's last offset, although it is older.
template <class T>
void keep_last_value_before(Offset end, History<T>& history) {
  const auto last = history.last();
  if (!last || last->offset < end) return;
  T value = last->value;
  history.clear();
  history.add(end - 1, std::move(value));
}

}  // namespace

LogPosition Core::committed_position() const {
  const bool forgets = planted(Fault::restart_forgets_committed);
  const Offset end = forgets ? published_ : std::max(published_, committed_at_start_);
  const LogPosition snapshot = forgets ? LogPosition{} : log_.latest_snapshot().value_or(LogPosition{});
  const auto epoch = log_.epochs.epoch_at(end - 1);
  return epoch && end > snapshot.offset ? LogPosition{end, *epoch} : snapshot;
}

bool Core::rejects_history(NodeId from, const FetchResponse& response, std::optional<Offset> diverges_at) {
  const LogPosition committed = committed_position();
  const LogPosition theirs = response.diverging ? *response.diverging : *response.snapshot;
  const bool lacks_committed = response.diverging && theirs < committed;
  if (!lacks_committed && can_be_in_one_log(theirs, committed)) return false;
  actions_.push_back(OtherHistory{
      .leader = *leader(),
      .epoch = epoch_,
      .diverges_at = diverges_at,
      .evidence =
          fmt::format("this log is committed up to offset {} in epoch {}, but the leader's {} at offset {} in epoch {}",
                      committed.offset, committed.epoch, response.diverging ? "log diverges" : "snapshot ends",
                      theirs.offset, theirs.epoch)});
  connections_.back_off(from, now_.monotonic + retry_backoff());
  return true;
}

void Core::discard_tail(Offset end) {
  CHECK(std::holds_alternative<Follower>(role_) && end >= published_, "{} cannot discard its log from {} on",
        name_of(role_), end);
  std::erase_if(log_.snapshots, [end](const SnapshotId& id) { return id.offset > end; });
  committed_at_start_ = std::min(committed_at_start_, end);
  keep_last_value_before(end, voters_);
  keep_last_value_before(end, kraft_version_);
  // A response that is on its way is for the old end of the log.
  connections_.reset();
  truncate_to(end);
}

// A leader has saved its epoch before anybody follows it. The broker must not send its requests to such a controller.
void Core::on_earlier_epoch(NodeId from, const ResponseHead& head) {
  auto* follower = std::get_if<Follower>(&role_);
  const bool has_forgotten_epoch = follower && follower->leader.id == from;
  if (has_forgotten_epoch) {
    follower->leader_forgot_epoch = true;
    announce_leader();
  }
  const auto asked = asked_.find(from);
  const bool is_from_leader = head.leader_endpoint && asked != asked_.end() &&
                              (head.leader == from || head.leader_endpoint->endpoint == asked->second);
  // By then a deposed leader has resigned, and any other has moved to a later epoch unless this log is ahead of its
  // own.
  const bool stays_behind =
      is_from_leader && head.epoch <= log_.last_epoch() && now_.monotonic - last_news_ >= 3 * config_.fetch_timeout;
  if (!has_forgotten_epoch && !stays_behind) return;
  warn(fmt::format(
      "controller {} is in epoch {}, and this node has seen epoch {}: the controller runs on an empty volume or an old "
      "copy. This node keeps its metadata, and waits for a leader that has it. {}",
      has_forgotten_epoch ? from : head.leader, head.epoch, epoch_, rebuild_advice));
}

// This replica has saved the leader that its epoch had in another history. It leaves the epoch, and the present leader
// then moves to a later one (later_epoch.cc).
void Core::on_second_leader(const ResponseHead& head) {
  if (head.leader != config_.id) become_unattached_in_higher_epoch(epoch_ + 1);
}

}  // namespace castellan::raft
