// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/state/replica.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"

namespace castellan::partition {

namespace {

// Leaders and followers need this long to act on a resignation. One that is taken back earlier only churns the ISR.
constexpr std::chrono::seconds min_resignation_time{1};
// It doubles while a disk refuses writes although it reports free space. Each round costs metadata records.
constexpr int max_resignation_doublings = 3;
constexpr std::chrono::seconds resignations_are_related_within{15};

bool has_node(std::span<const NodeId> nodes, NodeId node) { return std::ranges::find(nodes, node) != nodes.end(); }

template <class... Handlers>
struct EventHandlers : Handlers... {
  using Handlers::operator()...;
};

}  // namespace

ReplicaActions Replica::step(const Event& event) {
  ReplicaActions actions;
  if (phase_ == Phase::removed) return actions;
  const bool is_serving = phase_ == Phase::serving;
  const EventHandlers handlers{
      [&](const Opened& opened) {
        actions.has_recovered = cause_ && *cause_ != Cause::planned;
        if (actions.has_recovered) recovered_at_ = opened.now;
        enter(Phase::serving);
      },
      [&](const Closed& closed) {
        CHECK(is_serving, "a replica without a log is closed");
        enter(Phase::reopening, closed.cause);
      },
      [&](const OpenPostponed& postponed) {
        CHECK(!is_serving, "a replica that has a log is opened");
        enter(Phase::reopening, postponed.cause.value_or(cause_.value_or(Cause::planned)));
      },
      [&](const Refused&) { enter(Phase::offline); },
      [&](const Removed&) { enter(Phase::removed); },

      [&](const WriteRefused&) { cannot_write_ = true; },
      [&](const WritePossible&) { cannot_write_ = false; },
      [&](const RecordsLost&) {
        CHECK(!is_serving, "only a recovery finds that records were lost");
        is_incomplete_ = true;
      },
      [&](const LossAccepted&) { is_incomplete_ = false; },
      [&](const CaughtUp& caught_up) {
        is_incomplete_ = false;
        cannot_write_ &= !caught_up.can_write;
        // An idle partition gets no further response that would show whether it can write.
        actions.poll_space = cannot_write_ && !std::exchange(polls_space_, true);
      },
      [&](const SpacePollDue&) { polls_space_ = false; },
      [&](const Review& review_event) { actions = review(review_event.view); },
      [&](const Reported& reported) { last_report_ = reported; },

      [&](const FolderMissing& missing) { folder_ = missing.outcome; },
      [&](const Sealed&) { is_sealed_ = true; },
      [&](const MoveStarted&) { is_moving_ = true; },
      [&](const MoveEnded&) { is_moving_ = false; },
      [&](const CheckpointsLowered& lowered) {
        CHECK(lowered.ticket > checkpoints_ticket_, "ticket {} follows {}", lowered.ticket, checkpoints_ticket_);
        checkpoints_ticket_ = lowered.ticket;
        if (lowered.with_recovery_point) recovery_point_ticket_ = lowered.ticket;
      },
      [&](const CheckpointsStored& stored) {
        if (checkpoints_ticket_ <= stored.up_to_ticket) checkpoints_ticket_ = 0;
        if (recovery_point_ticket_ <= stored.up_to_ticket) recovery_point_ticket_ = 0;
      },

      [&](const InSync&) { folder_ = folder_ == Folder::recreated ? Folder::present : folder_; },
      [&](const MatchedLeader& matched) { matched_epoch_ = matched.leader_epoch; },
  };
  std::visit(handlers, event);
  check_invariants();
  return actions;
}

bool Replica::should_resign(const ReplicaView& view, bool is_blocked) const {
  if (view.replicas < 2) return false;
  if (is_incomplete_) return true;  // as a leader it would make the others truncate
  if (view.leader == no_node) return false;
  if (view.leader != view.self) return is_blocked || has_node(view.repair_sources, view.leader);
  // The other members of the ISR may be resigning at this moment, and the controller would then elect a replica that
  // lacks records.
  if (view.unclean_election && view.isr.size() < view.replicas) return false;
  return std::ranges::any_of(view.isr, [&](NodeId other) {
    return other != view.self && (is_blocked || has_node(view.repair_sources, other));
  });
}

ReplicaActions Replica::review(const ReplicaView& view) {
  ReplicaActions actions;
  const bool is_serving = phase_ == Phase::serving;
  // A planned reopening is short. A replica that is broken or refused was reported when that happened.
  if (!is_serving && cause_ != Cause::failure) return actions;
  actions.all_are_lost = is_serving && is_incomplete_ && view.leader == no_node && view.all_are_lost;

  const bool is_blocked = cannot_write_ || !is_serving || view.disk_hangs;
  if (should_resign(view, is_blocked)) {
    if (!has_resigned()) {
      const bool is_related = view.now < last_report_.now + resignations_are_related_within;
      resignations_in_a_row_ = is_related && is_blocked ? resignations_in_a_row_ + 1 : 0;
      actions.resign = is_blocked ? ReplicaActions::Resign::until_writable : ReplicaActions::Resign::until_repaired;
    } else if (has_node(view.isr, view.self) && view.is_lost && view.partition_epoch > last_report_.partition_epoch) {
      // A leader of Apache Kafka takes a replica back into the ISR whatever its directory is.
      actions.resign = ReplicaActions::Resign::again;
    }
    return actions;
  }
  // A replica without a log stays out, because another one may still be able to lead.
  if (!has_resigned() || !is_serving) return actions;
  const MonotonicTime earliest =
      last_report_.now + min_resignation_time * (1 << std::min(resignations_in_a_row_, max_resignation_doublings));
  if (view.leader != no_node && view.now < earliest) actions.review_at = earliest;
  else actions.rejoin = true;
  return actions;
}

void Replica::enter(Phase phase, std::optional<Cause> cause) {
  phase_ = phase;
  cause_ = cause;
  is_moving_ = false;
}

void Replica::check_invariants() const {
  CHECK(cause_.has_value() == (phase_ == Phase::reopening));
  CHECK(phase_ != Phase::serving || (folder_ != Folder::lost && folder_ != Folder::deferred),
        "a replica without a folder serves");
  CHECK(!is_moving_ || phase_ == Phase::serving, "a replica without a log is moved");
  CHECK(recovery_point_ticket_ <= checkpoints_ticket_);
}

}  // namespace castellan::partition
