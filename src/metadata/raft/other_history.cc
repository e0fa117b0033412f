// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Raft assumes that every leader has all committed records. An operator can break that: with an empty volume, an old
// copy, or `castellan quorum recover`. The leader then has another history of the metadata. A replica that notices this
// keeps its log. Positions do not show two histories that use the same epoch: metadata/quorum/raft_history.cc does.

#include <algorithm>

#include "common/base/planted_fault.h"
#include "metadata/raft/core.h"

namespace castellan::raft {
namespace {

// Within one log, a later epoch has higher offsets.
bool can_be_in_one_log(LogPosition a, LogPosition b) {
  return a.epoch == b.epoch || std::min(a, b).offset < std::max(a, b).offset;
}

}  // namespace

std::string other_history_text(NodeId leader, Epoch epoch, std::string_view evidence) {
  return fmt::format(
      "the metadata logs of this node and of leader {} (epoch {}) contradict each other: {}. This node keeps its log. "
      "If the controllers run on empty volumes or old copies, restore their volumes. If the quorum was recovered on "
      "purpose, give up this node's metadata: on a broker delete the folder __cluster_metadata-0, and format a "
      "controller again",
      leader, epoch, evidence);
}

LogPosition Core::committed_position() const {
  const bool forgets = planted(Fault::restart_forgets_committed);
  const Offset end = forgets ? published_ : std::max(published_, committed_at_start_);
  const LogPosition snapshot = forgets ? LogPosition{} : log_.latest_snapshot().value_or(LogPosition{});
  const auto epoch = log_.epochs.epoch_at(end - 1);
  return epoch && end > snapshot.offset ? LogPosition{end, *epoch} : snapshot;
}

bool Core::rejects_history(const FetchResponse& response) {
  const LogPosition committed = committed_position();
  const LogPosition theirs = response.diverging ? *response.diverging : *response.snapshot;
  const bool lacks_committed = response.diverging && theirs < committed;
  if (!lacks_committed && can_be_in_one_log(theirs, committed)) return false;
  stop(other_history_text(
      *leader(), epoch_,
      fmt::format("this log is committed up to offset {} in epoch {}, but the leader's {} at "
                  "offset {} in epoch {}",
                  committed.offset, committed.epoch, response.diverging ? "log diverges" : "snapshot ends",
                  theirs.offset, theirs.epoch)));
  return true;
}

// A leader has saved its epoch before anybody follows it. The broker must not send its requests to such a controller.
void Core::on_earlier_epoch(NodeId from, Epoch epoch) {
  auto* follower = std::get_if<Follower>(&role_);
  if (!follower || follower->leader.id != from) return;
  follower->leader_forgot_epoch = true;
  announce_leader();
  warn(
      fmt::format("controller {} led epoch {}, and is now in epoch {}: it runs on an empty volume or an old copy. "
                  "This node keeps its metadata, and waits for a leader that has it. If no other controller has it, "
                  "restore that volume",
                  from, epoch_, epoch));
}

// This observer has saved the leader that its epoch had in another history. It leaves the epoch, and the present leader
// then moves to a later one (later_epoch.cc).
void Core::on_second_leader(const ResponseHead& head) {
  if (!config_.can_become_voter && head.leader != config_.id) become_unattached_in_higher_epoch(epoch_ + 1);
}

}  // namespace castellan::raft
