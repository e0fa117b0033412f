// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/recovery/archive_wait.h"

#include "metadata/image/image.h"
#include "replica/manager/context.h"
#include "replica/manager/directories/folder_changes.h"
#include "replica/manager/partitions/partition.h"

namespace castellan::store {

namespace {

// An operator or the topic's setting has given up the records of a replica that is down. As in Apache Kafka, that
// includes its uploads.
bool overrules_complete_replica(const Context& context, const image::Partition& before) {
  const auto is_down = [&](NodeId id) {
    const auto* broker = context.image().cluster.broker(id);
    return id != context.node_id && (!broker || !broker->active());
  };
  const bool has_crashed = before.leader() == no_node && before.recovery() == image::LeaderRecoveryState::RECOVERING;
  return std::ranges::any_of(before.elr(), is_down) || (!has_crashed && std::ranges::any_of(before.isr(), is_down));
}

// A comparison of the logs elects an outdated replica if the last leader has lost its disk.
bool is_elected_without_proof(const Context& context, const Partition& partition, const image::Partition& metadata) {
  if (metadata.replicas().size() < 2 || partition.leads()) return false;
  if (metadata.recovery() != image::LeaderRecoveryState::RECOVERING) return false;
  if (partition.log()->log_end_offset() == 0) return true;
  const image::Partition& before = partition.metadata();
  const bool was_last_leader =
      image::contains(before.last_known_elr(), context.node_id) || image::contains(before.isr(), context.node_id);
  return !was_last_leader && !overrules_complete_replica(context, before);
}

}  // namespace

bool begin_archive_wait(Context& context, Partition& partition, const image::Partition& metadata) {
  if (metadata.leader() != context.node_id || !may_lack_archive(partition, metadata.leader_epoch().value)) return false;
  if (is_elected_without_proof(context, partition, metadata))
    change_folder_state(context, partition, FolderEvent::elected_without_proof);
  return partition.replica().folder() != FolderState::whole;
}

void end_archive_wait(Context& context, Partition& partition) {
  change_folder_state(context, partition, FolderEvent::in_sync);
  partition.waiting.look();
}

}  // namespace castellan::store
