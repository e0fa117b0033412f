// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/state/replica.h"

#include <utility>

#include "common/base/check.h"

namespace castellan::partition {

namespace {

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

      [&](const FolderFound& found) { folder_ = found.state; },
      [&](FolderEvent change) { folder_ = next(folder_, change).value(); },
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

      [&](const MatchedLeader& matched) { matched_epoch_ = matched.leader_epoch; },
  };
  std::visit(handlers, event);
  check_invariants();
  return actions;
}

void Replica::enter(Phase phase, std::optional<Cause> cause) {
  phase_ = phase;
  cause_ = cause;
  is_moving_ = false;
}

void Replica::check_invariants() const {
  CHECK(cause_.has_value() == (phase_ == Phase::reopening));
  CHECK(phase_ != Phase::serving || has_live_folder(folder_), "a replica without a folder serves");
  CHECK(!is_moving_ || phase_ == Phase::serving, "a replica without a log is moved");
  CHECK(recovery_point_ticket_ <= checkpoints_ticket_);
}

}  // namespace castellan::partition
