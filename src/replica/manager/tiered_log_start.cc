// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/tiered_log_start.h"

#include "common/logging/logger.h"
#include "log/start_mark.h"
#include "replica/manager/bind_to_log.h"
#include "replica/manager/remote_tier.h"

namespace castellan::store {

void mark_log_start(ReplicaManager& partitions, Partition& partition) {
  log::Log& log = *partition.log();
  if (!log.config().is_tiered || log.log_start_offset() <= partition.stored_log_start()) return;
  // A failure must not stop the deletion that frees the disk.
  if (!log::write_start_mark(log).value_or(false)) return;
  const auto on_stored = bind_to_log(partitions, partition, [](Partition& same, const Result<void>& stored) {
    if (stored && same.stored_log_start() == same.log()->log_start_offset())
      std::ignore = log::remove_start_mark(same.log()->folder());
  });
  partitions.store_log_start(partition, on_stored, Checkpoints::Wait::until_stored);
}

bool is_ending_tiering(const Partition& partition, MonotonicTime now) {
  const auto& remote = partition.config().remote;
  const auto disabled_at = partition.tiering_disabled_at();
  return disabled_at && now - *disabled_at < log_start_report_time && remote.deletes_on_disable && !remote.is_enabled;
}

void take_highest_log_start(ReplicaManager& partitions, Partition& leader) {
  log::Log& log = *leader.log();
  if (!partitions.remote_tier()) return;
  // The operator has given up only uploaded records. Tiering does not explain a start beyond them.
  const auto progress = partitions.remote_tier()->upload_progress(leader);
  if (!progress) return;
  for (const NodeId replica : leader.metadata().isr()) {
    const auto* follower = leader.leads() ? leader.state().follower(replica) : nullptr;
    const int64_t start = follower ? std::min(follower->log_start, log.high_watermark()) : -1;
    if (start <= log.log_start_offset() || start > progress->uploaded_end) continue;
    if (const auto raised = log.advance_log_start(start); !raised)
      return partitions.on_storage_error(leader, raised.error());
    logging::server.info("{} starts at offset {} now: tiering is disabled, and broker {} has no earlier record",
                         leader.name(), start, replica);
    leader.waiting.look();
    partitions.store_log_start(leader, [](const Result<void>& /*stored*/) {});
  }
}

}  // namespace castellan::store
