// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/lifecycle/resignations.h"

#include "common/base/default_copies.h"
#include "common/base/planted_fault.h"
#include "common/logging/logger.h"
#include "replica/manager/context.h"
#include "system/io/write_behind_files.h"

namespace castellan::store {

namespace {

constexpr std::chrono::milliseconds space_poll_interval{500};
constexpr std::chrono::seconds hang_check_interval{1};
constexpr std::chrono::milliseconds peer_poll_interval{100};
// The next failed check of the segment waits again.
constexpr std::chrono::seconds max_wait_for_peers{10};
// A replica that has all records and has only resigned takes the leadership back long before this.
constexpr std::chrono::seconds wait_for_complete_replica{10};
// A follower that cannot be repaired for the moment is worth more in the ISR than outside.
constexpr int max_repairs_postponed = 3;

}  // namespace

bool Resignations::are_supported() const {
  return context_.image().features.version_or_minimum().directory_assignment_supported();
}

partition::ReplicaView Resignations::view_of(const Partition& partition) const {
  const image::Partition& metadata = partition.metadata();
  const auto is_lost = [&](NodeId replica) { return metadata.directory_of(replica) == directory_lost; };
  partition::ReplicaView view{
      .now = context_.now().monotonic,
      .self = context_.node_id,
      .leader = metadata.leader(),
      .partition_epoch = metadata.partition_epoch(),
      .isr = metadata.isr(),
      .replicas = metadata.replicas().size(),
      .is_lost = is_lost(context_.node_id),
      .all_are_lost = std::ranges::all_of(metadata.replicas(), is_lost),
      .unclean_election = partition.config().unclean_leader_election_enable,
      .disk_hangs = partition.is_sync_hanging() || logs_.directories().hangs(partition.directory())};
  const RepairProgress& repairs = partition.repairs();
  if (planted(Fault::damaged_replica_leads)) return view;
  const bool is_unreadable = unreadable_.contains(partition.id());
  const bool awaits_repair = view.leader == view.self || repairs.repairs_postponed < max_repairs_postponed;
  for (const NodeId other : metadata.replicas()) {
    if (is_unreadable || (awaits_repair && repairs.repairable_from(other, partition.damage())))
      view.repair_sources.push_back(other);
  }
  return view;
}

// Such a replica can still store new records, so it must not cost its partition a write or a leader.
bool Resignations::should_stay_out(const Partition& partition, int64_t unreadable_segment) const {
  if (partition.offline() || partition.leader() == no_node) return false;
  const log::SegmentSet& segments = partition.log()->segments();
  if (segments.find(unreadable_segment) == segments.end()) return false;
  // If the others resign at the same moment, an unclean election could choose one that lacks records.
  if (partition.leader() == context_.node_id && partition.config().unclean_leader_election_enable) return false;
  const auto isr = partition.metadata().isr();
  return std::ssize(isr) - std::ranges::count(isr, context_.node_id) >=
         min_isr_for(partition.config().min_insync_replicas, partition.metadata().replicas().size());
}

void Resignations::on_segment_unreadable(Partition& partition, int64_t base_offset) {
  wait_for_peers(partition, base_offset, context_.now().monotonic);
}

void Resignations::on_leader_response(NodeId leader) { last_responses_[leader] = context_.clock.monotonic(); }

// A follower hears only from its leader.
bool Resignations::has_heard_from_peers(const Partition& partition, MonotonicTime since) const {
  if (!partition.leads()) {
    const auto response = last_responses_.find(partition.leader());
    return response != last_responses_.end() && response->second > since;
  }
  return std::ranges::all_of(partition.metadata().isr(), [&](NodeId replica) {
    const auto* follower = partition.state().follower(replica);
    return replica == context_.node_id || (follower && partition.state().last_fetch(*follower).at > since);
  });
}

// A broker that hangs stays in the ISR until it is fenced. The partition must not be left to such a broker.
void Resignations::wait_for_peers(Partition& partition, int64_t unreadable_segment, MonotonicTime since) {
  const MonotonicTime now = context_.now().monotonic;
  if (unreadable_.contains(partition.id()) || has_heard_from_peers(partition, since)) {
    unreadable_[partition.id()] = unreadable_segment;
    update(partition);
  } else if (now < since + max_wait_for_peers) {
    const auto again = [=, this](Partition& same) { wait_for_peers(same, unreadable_segment, since); };
    context_.deadlines.add(now + peer_poll_interval, partitions_.scope_of(partition).bind(again));
  }
}

void Resignations::on_segment_read(Partition& partition, int64_t base_offset) {
  const auto found = unreadable_.find(partition.id());
  if (found == unreadable_.end()) return;
  if (found->second == base_offset) unreadable_.erase(found);
  update(partition);  // Retention may also have deleted that segment.
}

void Resignations::forget(const TopicIdPartition& id) {
  assignments_.forget(id);
  unreadable_.erase(id);
}

void Resignations::update(Partition& partition) {
  // A leader may get no further append that would show that its disk has space again.
  const Replica& replica = partition.replica();
  if (replica.cannot_write() && !replica.has_resigned() && !partition.offline() && partition.leads() &&
      !partition.has_flush_failed() &&
      logs_.directories().has_space(*logs_.directories().by_path(partition.directory())))
    partition.step(Replica::WritePossible{});
  decide(partition);
}

void Resignations::decide(Partition& partition) {
  partitions_.check_claimed(partition);
  using Resign = partition::ReplicaActions::Resign;
  const auto unreadable = unreadable_.find(partition.id());
  if (unreadable != unreadable_.end() && !should_stay_out(partition, unreadable->second)) unreadable_.erase(unreadable);
  if (!are_supported()) return;
  const partition::ReplicaActions actions = partition.step(Replica::Review{view_of(partition)});
  if (partition.config().unclean_leader_election_enable) {
    if (actions.all_are_lost) accept_loss_after_timeout(partition);
  } else if (partition.replica().is_incomplete() && partition.leader() == no_node) {
    context_.lines.complain(
        fmt::format("{} has no leader, and this replica has lost its last records. If no other replica is elected, "
                    "restart this broker, so that the controller compares the logs",
                    partition.name()));
  }
  if (actions.resign && actions.resign != Resign::again) {
    logging::server.warn("{} gives up its leadership and its place in the ISR until {}", partition.name(),
                         actions.resign == Resign::until_writable ? "it can be written again" : "it is repaired");
    context_.metrics.resignations.add();
  }
  // Any read of the log can find damage. Only noted damage starts a repair, and a review when it is gone.
  if (actions.resign == Resign::until_repaired) partitions_.note_damage(partition);
  if (actions.resign) report(partition, directory_lost);
  if (actions.review_at) {
    const auto review = [this](Partition& same) { update(same); };
    context_.deadlines.add(*actions.review_at, partitions_.scope_of(partition).bind(review));
  }
  if (actions.rejoin) {
    logging::server.info("{} may join the ISR again", partition.name());
    report(partition, logs_.directories().by_path(partition.directory())->id);
  }
}

void Resignations::on_caught_up(Partition& partition, bool has_appended) {
  if (partition.replica().is_healthy()) return;
  // An empty response proves nothing. Where all disks are full, the replicas would take turns at leading and failing.
  const bool can_write =
      has_appended || logs_.directories().has_space(*logs_.directories().by_path(partition.directory()));
  if (partition.step(Replica::CaughtUp{can_write}).poll_space) wait_for_space(partition);
  update(partition);
}

void Resignations::wait_for_space(Partition& partition) {
  context_.deadlines.add(context_.now().monotonic + space_poll_interval, [this, id = partition.id()] {
    auto* idle = partitions_.hosted(id);
    if (!idle) return;
    idle->step(Replica::SpacePollDue{});
    if (!idle->offline() && !idle->replica().is_incomplete()) on_caught_up(*idle, false);
  });
}

// Every replica has resigned, and this one lacks acknowledged records. Another may have them and only be offline.
void Resignations::accept_loss_after_timeout(Partition& partition) {
  const auto offer = [this, leader_epoch = partition.leader_epoch()](Partition& same) {
    if (same.leader_epoch() != leader_epoch || !same.replica().is_incomplete()) return;
    same.step(Replica::LossAccepted{});
    logging::server.error("{}: no replica has all records; this one offers to lead with what it has", same.name());
    update(same);
  };
  context_.deadlines.add(context_.now().monotonic + wait_for_complete_replica,
                         partitions_.scope_of(partition).bind(offer));
}

void Resignations::on_directory_behind(const std::string& path) {
  if (slow_directories_.insert(path).second) watch_slow_directory(path);
}

void Resignations::watch_slow_directory(const std::string& path) {
  context_.deadlines.add(context_.now().monotonic + hang_check_interval, [this, path] {
    if (!logs_.directories().by_path(path)->online()) return;
    const auto delay = std::chrono::floor<std::chrono::seconds>(context_.write_behind->delay(path));
    if (delay.count() > 0)
      context_.lines.warn(fmt::format("log directory {} is slow: a change has waited {} s", path, delay.count()));
    const bool hangs = logs_.directories().hangs(path);
    if (logs_.directories().is_behind(path)) watch_slow_directory(path);
    else slow_directories_.erase(path);
    for (Partition* partition : partitions_.unstalled()) {
      if (partition->directory() == path && (hangs || partition->replica().has_resigned())) update(*partition);
    }
  });
}

void Resignations::report_offline(Partition& partition) {
  const auto* metadata = context_.image().topics.partition({partition.id().topic, partition.index()});
  // A single replica stays the leader, and returns the error to its clients. Without its folder it resigns, so that an
  // operator can accept the loss by an unclean election.
  if (!metadata || (metadata->replicas().size() < 2 && partition.replica().folder() != FolderState::lost)) return;
  // The heartbeats report an offline directory.
  const auto* directory = logs_.directories().by_id(metadata->directory_of(context_.node_id));
  if (!directory || directory->online()) report(partition, directory_lost);
}

void Resignations::report(Partition& partition, DirectoryId directory) {
  partitions_.check_claimed(partition);
  if (directory.value.is_zero() || !are_supported()) return;
  assignments_.report(partition.id(), directory);
  partition.step(
      Replica::Reported{context_.now().monotonic, partition.metadata().partition_epoch(), directory == directory_lost});
}

void Resignations::report_all() {
  for (const auto& [id, partition] : partitions_.all()) {
    if (!partition->offline()) report(*partition, logs_.directories().by_path(partition->directory())->id);
    else if (partition->replica().reopening_cause().value_or(Replica::Cause::broken) == Replica::Cause::broken)
      report_offline(*partition);
    update(*partition);
  }
}

}  // namespace castellan::store
