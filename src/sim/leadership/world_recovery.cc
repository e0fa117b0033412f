// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What happens once the faults end, and which waits may remain (doc/internals/waits.md).

#include "sim/leadership/world.h"

namespace castellan::leadership {

std::vector<NodeId> World::stopped_replicas() const {
  std::vector<NodeId> stopped;
  std::ranges::copy_if(controller_.partition().replicas(), std::back_inserter(stopped),
                       [this](NodeId id) { return !broker(id).is_running; });
  return stopped;
}

// Brokers start sooner than a session ends. The search itself covers the other orders.
std::vector<Event> World::recovery_events(NodeId gone) const {
  using enum Event::Kind;
  std::vector<Event> possible = possible_events();
  possible.push_back({end_sessions});
  std::vector<Event> events;
  for (const Event::Kind kind : {find_controller, start, end_sessions, free_disk, timeout, fetch}) {
    std::ranges::copy_if(possible, std::back_inserter(events), [&](const Event& event) {
      return event.kind == kind && (gone == no_node || event.broker != gone);
    });
  }
  return events;
}

NodeId World::recorded_last_leader() const {
  const image::Partition& partition = controller_.partition();
  if (!controller::has_no_complete_replica(partition.state())) return no_node;
  const auto last = partition.isr().empty() ? partition.last_known_elr() : partition.isr();
  return last.size() == 1 && image::contains(partition.replicas(), last.front()) ? last.front() : no_node;
}

Outcome World::outcome(NodeId gone) const {
  const image::Partition& partition = controller_.partition();
  if (partition.leader() != no_node) {
    const auto is_in_sync = [&](NodeId id) {
      return id == gone || (broker(id).is_serving() && image::contains(partition.isr(), id));
    };
    const bool serves = partition.leader() != gone && std::ranges::all_of(partition.replicas(), is_in_sync);
    return serves ? Outcome::serves : Outcome::stuck;
  }
  if (has_unsettled_contradiction()) return Outcome::waits_for_records;
  if (gone == no_node) return Outcome::stuck;
  if (liar_ != no_node && has_reported_more(broker(gone))) return Outcome::waits_for_records;
  const NodeId last = recorded_last_leader();
  if (last == gone || image::contains(partition.isr(), gone) || image::contains(partition.elr(), gone))
    return Outcome::waits_for_complete_replica;
  if (!controller::has_no_complete_replica(partition.state())) return Outcome::stuck;
  // Without the last leader's log, any replica may have the only copy.
  if (last == no_node || broker(last).hosted->replica.has_lost_records()) return Outcome::waits_for_records;
  return has_reported_more(broker(gone)) ? Outcome::waits_for_records : Outcome::stuck;
}

bool World::has_reported_more(const ExploredBroker& gone) const {
  const image::Partition& partition = controller_.partition();
  if (!gone.last_report || gone.last_report->leader_epoch != partition.leader_epoch().value) return false;
  const wire::LogEnd& end = gone.last_report->end;
  return end.offset > 0 && std::ranges::none_of(partition.replicas(), [&](NodeId id) {
           const Records& records = broker(id).disk.records;
           return id != gone.id && std::ssize(records) >= end.offset && records[end.offset - 1] == end.last_epoch;
         });
}

// A crashed replica may have lost records. So the others replace `gone` only if one of them has not crashed, or if
// they are as many as an acknowledgement needs, and `gone` cannot have committed a record without them.
bool World::depends_on(NodeId gone) const {
  // A synced replica stays complete, and the ISR and the ELR together keep min.insync.replicas of them.
  if (bounds_.syncs && controller_.elr_size() > 1 && !may_lose_disks_ && liar_ == no_node) return false;
  const image::Partition& partition = controller_.partition();
  const bool has_contacted = broker(gone).has_contacted_controller;
  const auto is_listed = [&](NodeId id) {
    return image::contains(partition.isr(), id) || image::contains(partition.elr(), id);
  };
  const auto is_complete_survivor = [&](NodeId id) {
    const ExploredBroker& each = broker(id);
    // A broker may leave the ISR before `gone` does, and nothing need record then that it was complete.
    const bool is_eligible = image::contains(partition.elr(), id);
    const bool stays_complete = each.is_running || (each.disk.is_clean && (is_eligible || !has_contacted));
    return id != gone && is_listed(id) && each.disk.has_folder() && stays_complete;
  };
  if (recorded_last_leader() == gone) return true;
  if (std::ranges::any_of(partition.replicas(), is_complete_survivor)) return false;
  if (image::contains(partition.last_known_elr(), gone)) return true;
  // Its report may win a comparison before the controller notices the crash.
  if (partition.leader() == no_node && broker(gone).last_report && !controller_.broker(gone).fenced) return true;
  if (!is_listed(gone)) return false;
  return !image::contains(partition.isr(), gone) || std::ssize(partition.isr()) <= controller_.elr_size() ||
         has_contacted;
}

}  // namespace castellan::leadership
