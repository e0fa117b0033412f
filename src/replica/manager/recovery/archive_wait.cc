// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/recovery/archive_wait.h"

#include "replica/manager/context.h"
#include "replica/manager/partitions/partition.h"
#include "replica/manager/recovery/loss_mark.h"

namespace castellan::store {

namespace {

// Nothing was uploaded before the first leader epoch. An incomplete replica resigns, and does not wait.
bool may_lack_archive(const Partition& partition, int32_t leader_epoch) {
  const Replica& replica = partition.replica();
  const bool is_empty = partition.log()->segments().start_offset() == partition.log()->log_end_offset();
  return partition.config().remote.is_enabled && leader_epoch > 0 &&
         (is_empty || (replica.folder() == Replica::Folder::shortened && !replica.is_incomplete()));
}

}  // namespace

bool awaits_archive(const Partition& partition) {
  return partition.replica().folder() != Replica::Folder::present && !partition.offline() && partition.leads() &&
         may_lack_archive(partition, partition.leader_epoch());
}

bool begin_archive_wait(Context& context, Partition& partition, const image::Partition& metadata) {
  if (metadata.leader() != context.node_id || !may_lack_archive(partition, metadata.leader_epoch().value)) return false;
  if (partition.replica().folder() == Replica::Folder::shortened) return true;
  // An unclean election can also choose a follower that has never fetched.
  const bool is_elected_without_log = metadata.replicas().size() > 1 && !partition.leads() &&
                                      partition.log()->log_end_offset() == 0 &&
                                      metadata.recovery() == image::LeaderRecoveryState::RECOVERING;
  if (partition.replica().folder() == Replica::Folder::present && !is_elected_without_log) return false;
  partition.step(Replica::FolderMissing{Replica::Folder::shortened});
  set_loss_mark(context, partition, true);
  return true;
}

void end_archive_wait(Context& context, Partition& partition) {
  set_loss_mark(context, partition, false);
  partition.step(Replica::InSync{});
  partition.waiting.look();
}

}  // namespace castellan::store
