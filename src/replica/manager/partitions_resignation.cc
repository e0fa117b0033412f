// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// When a replica gives up its leadership and its place in the ISR, and when it asks for them back
// (doc/operations/recovery.md). replica/manager/replica_health.h decides.

#include <spdlog/spdlog.h>

#include "metadata/image/image.h"
#include "replica/manager/context.h"
#include "replica/manager/partitions.h"

namespace castellan::store {

namespace {

// Leaders and followers need this long to act on a resignation. One that is taken back earlier only churns the ISR.
constexpr std::chrono::seconds min_resignation_time{1};
// It doubles while a disk refuses writes although it reports free space. Each round costs metadata records.
constexpr int max_resignation_doublings = 3;
constexpr std::chrono::seconds resignations_are_related_within{15};
constexpr std::chrono::milliseconds space_poll_interval{500};
// A replica that has all records and has only resigned takes the leadership back long before this.
constexpr std::chrono::seconds wait_for_complete_replica{10};

}  // namespace

bool Partitions::can_resign() const {
  return context_.image().features.version_or_minimum().directory_assignment_supported();
}

void Partitions::update_resignation(Partition& partition) {
  // A leader may get no further append that would show that its disk has space again.
  ReplicaHealth& health = partition.health;
  if (health.cannot_write && !health.resigned && !partition.offline() && partition.leads() && !partition.flush.failed)
    health.cannot_write = !directories_.has_space(*directories_.by_path(partition.directory()));
  decide_resignation(partition);
}

void Partitions::decide_resignation(Partition& partition) {
  ReplicaHealth& health = partition.health;
  const auto* reopening = partition.reopening.get();
  if (partition.offline() && (!reopening || reopening->cause != Reopening::Cause::failure)) return;
  const bool is_stuck = partition.offline() || (partition.awaits_flush() && directories_.hangs(partition.directory()));
  const bool suspect = health.cannot_write || health.incomplete || is_stuck || !partition.damage().empty();
  if ((!suspect && !health.resigned) || !can_resign()) return;
  const image::Partition& metadata = partition.metadata();
  const NodeId self = context_.node_id;
  if (health.incomplete && !partition.offline()) offer_if_all_are_lost(partition);
  ReplicaHealth now = health;
  now.cannot_write |= is_stuck;
  const ReplicaSet set{.self = self,
                       .leader = metadata.leader(),
                       .isr = metadata.isr(),
                       .replicas = metadata.replicas().size(),
                       .unclean_election = partition.config().unclean_leader_election_enable};
  if (should_resign(now, partition.damage(), set)) {
    // A leader of Apache Kafka takes a replica back into the ISR whatever its directory is.
    const bool readmitted = image::contains(metadata.isr(), self) && metadata.directory_of(self) == directory_lost &&
                            metadata.partition_epoch() > health.resigned_in_partition_epoch;
    if (health.resigned && !readmitted) return;
    if (!health.resigned) {
      spdlog::warn("{} gives up its leadership and its place in the ISR until {}", partition.name(),
                   now.cannot_write ? "it can be written again" : "it is repaired");
      context_.metrics.resignations.add();
      const bool related = context_.now().monotonic < health.resigned_at + resignations_are_related_within;
      health.resignations_in_a_row = related && now.cannot_write ? health.resignations_in_a_row + 1 : 0;
    }
    return report(partition, directory_lost);
  }
  // An offline replica stays out: another one may still be able to lead.
  if (!health.resigned || partition.offline()) return;
  const MonotonicTime earliest =
      health.resigned_at +
      min_resignation_time * (1 << std::min(health.resignations_in_a_row, max_resignation_doublings));
  if (metadata.leader() != no_node && context_.now().monotonic < earliest) {
    context_.deadlines.add(earliest, [this, id = partition.log_id()] {
      if (auto* same = still_with(id)) update_resignation(*same);
    });
    return;
  }
  spdlog::info("{} may join the ISR again", partition.name());
  report(partition, directories_.by_path(partition.directory())->id);
}

void Partitions::on_caught_up(Partition& partition, bool has_appended) {
  ReplicaHealth& health = partition.health;
  if (!health.cannot_write && !health.incomplete) return;
  health.incomplete = false;
  // An empty response proves nothing. Where all disks are full, the replicas would take turns at leading and failing.
  if (has_appended || directories_.has_space(*directories_.by_path(partition.directory()))) health.cannot_write = false;
  else if (!health.waits_for_space) wait_for_space(partition);
  update_resignation(partition);
}

// An idle partition gets no further response.
void Partitions::wait_for_space(Partition& partition) {
  partition.health.waits_for_space = true;
  context_.deadlines.add(context_.now().monotonic + space_poll_interval, [this, id = partition.id()] {
    auto* idle = hosted(id);
    if (!idle) return;
    idle->health.waits_for_space = false;
    if (!idle->offline() && !idle->health.incomplete) on_caught_up(*idle, false);
  });
}

// Every replica has resigned, and this one lacks acknowledged records. Another may have them and only be offline.
void Partitions::offer_if_all_are_lost(Partition& partition) {
  const image::Partition& metadata = partition.metadata();
  const auto is_lost = [&](NodeId replica) { return metadata.directory_of(replica) == directory_lost; };
  if (metadata.leader() != no_node || !std::ranges::all_of(metadata.replicas(), is_lost)) return;
  if (!partition.config().unclean_leader_election_enable) {
    return context_.lines.complain(
        fmt::format("{} has no leader, and this replica has lost records in a failed sync. If no other replica has "
                    "them, restart this broker to go on without them",
                    partition.name()));
  }
  const auto offer = [this, id = partition.log_id(), leader_epoch = partition.leader_epoch()] {
    auto* same = still_with(id);
    if (!same || same->leader_epoch() != leader_epoch || !std::exchange(same->health.incomplete, false)) return;
    spdlog::error("{}: no replica has all records; this one offers to lead with what it has", same->name());
    update_resignation(*same);
  };
  context_.deadlines.add(context_.now().monotonic + wait_for_complete_replica, offer);
}

}  // namespace castellan::store
