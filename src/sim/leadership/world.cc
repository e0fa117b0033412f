// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/leadership/world.h"

namespace castellan::leadership {

using enum Event::Kind;

namespace {

constexpr int replication_factor = 3;
constexpr int32_t spare_broker = replication_factor + 1;

}  // namespace

bool Budget::includes(const Budget& other) const {
  return records >= other.records && lost_records >= other.lost_records && lying_disks >= other.lying_disks &&
         lost_disks >= other.lost_disks && full_disks >= other.full_disks && reassignments >= other.reassignments &&
         failovers >= other.failovers && unnoticed_crashes >= other.unnoticed_crashes && outages >= other.outages;
}

World::World(const Bounds& bounds) : bounds_(bounds), controller_(bounds.has_elr, bounds.two_copies) {
  std::vector<DirectoryId> directories;
  for (int32_t id = 1; id <= (bounds.budget.reassignments > 0 ? spare_broker : replication_factor); ++id) {
    ExploredBroker& added = brokers_.emplace_back(NodeId{id}, bounds.syncs);
    added.disk.has_journal = true;
    added.disk.directory = DirectoryId{Uuid{static_cast<uint64_t>(id), 0}};
    controller_.register_broker(added.id, added.disk.directory, PreviousRun::unknown);
    controller_.heartbeat(added.id, std::nullopt);
    if (id != spare_broker) directories.push_back(added.disk.directory);
  }
  controller_.create_topic(directories);
  if (bounds.starts_growing) {
    controller_.reassign(std::vector{1});
    controller_.reassign(std::vector{1, 2, 3});
  }
  settle();
  if (!bounds.starts_with_record) return;
  brokers_.front().append({controller_, now_});
  // The followers get the record, confirm it, and learn the high watermark.
  for (const int32_t follower : {2, 3, 2, 3, 2}) step({fetch, NodeId{follower}});
  CHECK(committed_.size() == 1);
}

std::vector<Event> World::possible_events() const {
  std::vector<Event> events;
  for (const ExploredBroker& each : brokers_) add_events_of(each, events);
  if (bounds_.has_cancellations && controller_.partition().is_reassigning()) events.push_back({cancel_reassignment});
  if (bounds_.budget.outages > 0) events.push_back({crash_all});
  if (bounds_.budget.outages > 0 && bounds_.has_clean_stops) events.push_back({stop_all});
  if (controller_.partition().leader() != no_node) return events;
  events.push_back({timeout});
  // A failover with a leader matters only if the brokers stop, which the outages cover.
  if (bounds_.budget.failovers > 0) events.push_back({fail_over});
  return events;
}

void World::add_events_of(const ExploredBroker& each, std::vector<Event>& events) const {
  const auto add_if = [&](bool is_possible, Event::Kind kind) {
    if (is_possible) events.push_back({kind, each.id});
  };
  const Budget& budget = bounds_.budget;
  const image::Partition& partition = controller_.partition();
  const bool is_replica = image::contains(partition.replicas(), each.id);
  if (!is_replica) return;
  add_if(budget.reassignments > 0 && !image::contains(partition.replicas(), NodeId{spare_broker}), move_replica);
  add_if(budget.reassignments > 0 && partition.replicas().size() > 2, drop_replica);
  if (!each.is_running) {
    add_if(true, start);
    add_if(!controller_.broker(each.id).fenced, fence);
    const bool may_lose_record = !each.disk.is_clean && !each.disk.records.empty();
    const bool is_synced = each.syncs && std::ssize(each.disk.records) <= each.disk.reported_end;
    add_if(budget.lost_records > 0 && may_lose_record && !is_synced, lose_record);
    add_if(budget.lying_disks > 0 && may_lose_record && is_synced, lose_synced_record);
    for (const auto kind : {replace_disk, remove_disk, delete_folder})
      add_if(budget.lost_disks > 0 && each.disk.has_folder() && (kind == delete_folder || !bounds_.loses_only_folders),
             kind);
    return;
  }
  add_if(bounds_.has_clean_stops, stop);
  add_if(true, crash);
  add_if(budget.unnoticed_crashes > 0, unnoticed_crash);
  add_if(!each.sends_heartbeats, find_controller);
  if (!each.is_serving()) return;
  const bool is_full = each.hosted->replica.cannot_write();
  const bool leads = partition.leader() == each.id;
  add_if(budget.full_disks > 0 && !is_full, fill_disk);
  add_if(is_full, free_disk);
  add_if(leads && budget.records > 0 && !is_full, append);
  add_if(leads && partition.isr().size() > 1, shrink_isr);
  add_if(!leads && partition.leader() != no_node && broker(partition.leader()).is_serving(), fetch);
}

std::string World::step(const Event& event) {
  now_ = now_ + 2 * replica_lag_max;
  is_timeout_ = event.kind == timeout;
  apply(event);
  settle();
  if (violation_.empty()) check_candidates();
  if (violation_.empty()) check_availability();
  return violation_;
}

void World::apply(const Event& event) {
  switch (event.kind) {
    case timeout: return controller_.pass_timeout();
    case cancel_reassignment: return controller_.reassign(std::nullopt);
    case move_replica:
    case drop_replica: {
      --bounds_.budget.reassignments;
      std::vector<int32_t> replicas;
      for (const NodeId id : controller_.partition().replicas()) {
        if (id != event.broker) replicas.push_back(id.value);
        else if (event.kind == move_replica) replicas.push_back(spare_broker);
      }
      return controller_.reassign(replicas);
    }
    case fail_over: --bounds_.budget.failovers; return fail_over_controller();
    case crash_all:
    case stop_all:
      --bounds_.budget.outages;
      for (const NodeId id : controller_.partition().replicas()) {
        if (broker(id).is_running) broker(id).stop(event.kind == stop_all, bounds_.keeps_high_watermarks);
      }
      return fail_over_controller();
    case end_sessions: return controller_.end_sessions(stopped_replicas());
    default: return apply_to(broker(event.broker), event.kind);
  }
}

void World::fail_over_controller() {
  for (ExploredBroker& each : brokers_) {
    each.sends_heartbeats = each.has_contacted_controller = false;
    each.last_report.reset();
  }
  controller_.fail_over();
}

void World::apply_to(ExploredBroker& victim, Event::Kind kind) {
  const Moment moment{controller_, now_};
  Budget& budget = bounds_.budget;
  Disk& disk = victim.disk;
  switch (kind) {
    case append: --budget.records; return victim.append(moment);
    case fetch: return victim.fetch(moment, broker(controller_.partition().leader()));
    case shrink_isr: return victim.remove_lagging_followers(moment);
    case stop:
    case crash: victim.stop(kind == stop, bounds_.keeps_high_watermarks); [[fallthrough]];
    case fence: return controller_.fence(victim.id);
    case unnoticed_crash: --budget.unnoticed_crashes; return victim.stop(false, bounds_.keeps_high_watermarks);
    case start:
      if (victim.id == last_leader_ && !disk.has_folder()) has_lost_unsynced_ = false;
      return victim.start(moment);
    case find_controller: victim.sends_heartbeats = true; return;
    case lose_record:
    case lose_synced_record:
      --(kind == lose_record ? budget.lost_records : budget.lying_disks);
      disk.records.pop_back();
      if (kind == lose_synced_record && committed_in(victim) < committed_.size()) liar_ = victim.id;
      disk.reported_end = std::min(disk.reported_end, std::ssize(disk.records));
      disk.high_watermark = std::min(disk.high_watermark, std::ssize(disk.records));
      has_lost_unsynced_ |= victim.id == last_leader_ && committed_in(victim) < committed_.size();
      return;
    case replace_disk:  // The new one has the old directory id.
    case remove_disk:   // Another directory remains, with its marker.
    case delete_folder:
      --budget.lost_disks;
      disk = {.directory = disk.directory,
              .folder = kind == delete_folder ? partition::FolderState::lost : partition::FolderState::absent,
              .is_clean = disk.is_clean && kind != replace_disk,
              .has_journal = disk.has_journal && kind != replace_disk};
      if (kind == remove_disk) ++disk.directory.value.low;
      return;
    case fill_disk:
      --budget.full_disks;
      victim.hosted->replica.step(partition::Replica::WriteRefused{});
      return;
    case free_disk: victim.hosted->replica.step(partition::Replica::WritePossible{}); return;
    default: CHECK(false, "this is no event of one broker");
  }
}

// The running brokers follow the metadata until it no longer changes.
void World::settle() {
  constexpr int max_rounds = 20;
  observe_leader();
  for (int round = 0; round < max_rounds; ++round) {
    const Offset before = controller_.last_offset();
    for (ExploredBroker& each : brokers_) {
      if (!each.is_running) continue;
      each.follow_metadata({controller_, now_});
      observe_leader();
    }
    if (controller_.last_offset() == before) return;
  }
  violation_ = "the metadata changes without end";
}

}  // namespace castellan::leadership
