// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The promises of doc/operations/guarantees.md, checked against the disks and not against any report.

#include "sim/leadership/world.h"

namespace castellan::leadership {

namespace {

size_t common_length(const Records& left, const Records& right) {
  return std::ranges::mismatch(left, right).in1 - left.begin();
}

}  // namespace

size_t World::committed_in(const ExploredBroker& each) const { return common_length(committed_, each.disk.records); }

// A replica has a record that a comparison has given up, and knows it as committed.
bool World::has_copy_of_given_up() const {
  return std::ranges::any_of(controller_.partition().replicas(), [this](NodeId id) {
    const ExploredBroker& each = broker(id);
    const size_t high_watermark = each.is_serving() ? each.hosted->state.high_watermark() : each.disk.high_watermark;
    return std::min(common_length(given_up_, each.disk.records), high_watermark) > committed_in(each);
  });
}

bool World::logs_contradict() const {
  for (const NodeId first : controller_.partition().replicas()) {
    for (const NodeId second : controller_.partition().replicas()) {
      const Records& left = broker(first).disk.records;
      const Records& right = broker(second).disk.records;
      if (common_length(left, right) < std::min(left.size(), right.size())) return true;
    }
  }
  return false;
}

void World::observe_leader() {
  const image::Partition& partition = controller_.partition();
  if (partition.leader() == no_node || !violation_.empty()) return;
  const ExploredBroker& leader = broker(partition.leader());
  const bool is_new =
      std::exchange(last_leader_epoch_, partition.leader_epoch().value) != partition.leader_epoch().value;
  if (is_new && leader.is_running) {
    if (liar_ != no_node) check_running_copies(leader);
    else if (partition.recovery() == image::LeaderRecoveryState::RECOVERING) check_recovery(leader);
  }
  last_leader_ = leader.id;
  if (is_new) has_lost_unsynced_ = leader.disk.has_folder() && committed_in(leader) < committed_.size();
  if (!leader.is_serving() || !violation_.empty()) return;
  if (committed_in(leader) < committed_.size())
    violation_ = fmt::format("leader {} lacks a committed record", leader.id);
  const int64_t high_watermark = leader.hosted->state.high_watermark();
  if (high_watermark > std::ssize(committed_))
    committed_.assign(leader.disk.records.begin(), leader.disk.records.begin() + high_watermark);
}

// The winner has each committed record that any replica has. The one exception is a record that the last leader had
// not synced: its copy may be on a late replica, or in a log that another one contradicts.
void World::check_recovery(const ExploredBroker& winner) {
  for (const NodeId id : controller_.partition().replicas()) {
    const ExploredBroker& other = broker(id);
    if (has_lost_unsynced_ && id != last_leader_ && (!other.sends_heartbeats || logs_contradict())) continue;
    if (committed_in(other) > committed_in(winner))
      violation_ = fmt::format("the comparison elects {}, which lacks a committed record of {}", winner.id, id);
  }
  if (committed_in(winner) < committed_.size()) given_up_ = committed_;
  committed_.resize(committed_in(winner));
}

// A disk has lied. The winner has each committed record that a running replica has, unless that replica has not found
// the controller in time, or another log contradicts it. It also has those that a report has shown as committed.
void World::check_running_copies(const ExploredBroker& winner) {
  for (const NodeId id : controller_.partition().replicas()) {
    const ExploredBroker& other = broker(id);
    const bool has_reported_commit = other.last_report && other.last_report->leader_epoch == last_leader_epoch_ - 1 &&
                                     other.last_report->history.high_watermark > std::ssize(winner.disk.records);
    if (has_reported_commit && !logs_contradict() && committed_in(other) > committed_in(winner))
      violation_ = fmt::format("broker {} is elected, and lacks a committed record that {} reported", winner.id, id);
    if (!other.is_running || (is_timeout_ && !other.sends_heartbeats) || logs_contradict()) continue;
    if (committed_in(other) > committed_in(winner))
      violation_ = fmt::format("broker {} is elected, and lacks a committed record of the running {}", winner.id, id);
  }
  if (committed_in(winner) < committed_.size()) given_up_ = committed_;
  committed_.resize(committed_in(winner));
}

// A broker that is down registers before it can lead, which may remove it from both lists.
void World::check_candidates() {
  const image::Partition& partition = controller_.partition();
  if (controller::has_no_complete_replica(partition.state())) return;
  for (const ExploredBroker& each : brokers_) {
    const bool is_listed = image::contains(partition.isr(), each.id) || image::contains(partition.elr(), each.id);
    const bool awaits_comparison = each.id == liar_ && image::contains(partition.elr(), each.id) &&
                                   controller::has_unverified_elr(partition.state());
    if (is_listed && !awaits_comparison && each.is_running && committed_in(each) < committed_.size())
      violation_ = fmt::format("broker {} is in the ISR or the ELR, and lacks a committed record", each.id);
  }
}

// The last leader cannot settle a contradiction if it has lost records. Nor can it if a replica that came late does not
// know that its committed record was given up.
bool World::has_unsettled_contradiction() const {
  const ExploredBroker& last = broker(last_leader_);
  const bool has_lost_records = !last.disk.has_folder() || committed_in(last) < committed_.size();
  return logs_contradict() && (has_lost_records || has_copy_of_given_up());
}

// With all brokers back, the election needs neither a timeout nor free space.
void World::check_availability() {
  const image::Partition& partition = controller_.partition();
  const auto is_back = [this](NodeId id) { return broker(id).sends_heartbeats; };
  if (partition.leader() != no_node || !std::ranges::all_of(partition.replicas(), is_back)) return;
  if (!has_unsettled_contradiction()) violation_ = "all brokers run, and the partition has no leader";
}

}  // namespace castellan::leadership
