// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// When a replica gives up its leadership and its place in the ISR, and when it asks for them back
// (doc/operations/recovery.md).

#include <algorithm>

#include "common/base/backoff.h"
#include "replica/state/replica.h"

namespace castellan::partition {

namespace {

// Leaders and followers need this long to act on a resignation. One that is taken back earlier only churns the ISR.
constexpr std::chrono::seconds min_resignation_time{1};
// It doubles while a disk refuses writes although it reports free space. Each round costs metadata records.
constexpr std::chrono::seconds max_resignation_backoff{8};
constexpr std::chrono::seconds resignations_are_related_within{15};

bool has_node(std::span<const NodeId> nodes, NodeId node) { return std::ranges::contains(nodes, node); }

}  // namespace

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
      last_report_.now + exponential_backoff(resignations_in_a_row_, min_resignation_time, max_resignation_backoff);
  if (view.leader != no_node && view.now < earliest) actions.review_at = earliest;
  else actions.rejoin = true;
  return actions;
}

}  // namespace castellan::partition
