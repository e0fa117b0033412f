// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/recovery/archive_wait.h"

#include "metadata/image/image.h"
#include "replica/manager/context.h"
#include "replica/manager/partitions/partition.h"
#include "replica/manager/recovery/loss_mark.h"

namespace castellan::store {

namespace {

bool has_no_local_records(const Partition& partition) {
  return partition.log()->segments().start_offset() == partition.log()->log_end_offset();
}

// Nothing was uploaded before the first leader epoch. An incomplete replica resigns, and does not wait.
bool may_lack_archive(const Partition& partition, int32_t leader_epoch) {
  return partition.config().remote.is_enabled && leader_epoch > 0 &&
         (has_no_local_records(partition) || !partition.replica().is_incomplete());
}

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

bool awaits_archive(const Partition& partition) {
  return partition.replica().folder() != Replica::Folder::present && !partition.offline() && partition.leads() &&
         may_lack_archive(partition, partition.leader_epoch());
}

bool begin_archive_wait(Context& context, Partition& partition, const image::Partition& metadata) {
  if (metadata.leader() != context.node_id || !may_lack_archive(partition, metadata.leader_epoch().value)) return false;
  using enum Replica::Folder;
  const Replica::Folder folder = partition.replica().folder();
  if (folder == recreated && has_no_local_records(partition)) mark_folder(context, partition, shortened);
  else if (folder != shortened && is_elected_without_proof(context, partition, metadata))
    mark_folder(context, partition, folder == recreated ? shortened : unconfirmed);
  return partition.replica().folder() == shortened || partition.replica().folder() == unconfirmed;
}

void end_archive_wait(Context& context, Partition& partition) {
  mark_in_sync(context, partition);
  partition.waiting.look();
}

}  // namespace castellan::store
