// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What follows when a partition's log or its replicas have moved.

#include "common/base/planted_fault.h"
#include "replica/manager/context.h"
#include "replica/manager/maintenance/write_group.h"
#include "replica/manager/partitions/sendable.h"
#include "replica/manager/recovery/deletable_prefix.h"
#include "replica/manager/replica_manager.h"

namespace castellan::store {

void ReplicaManager::act(Partition& partition, partition::Effects effects) {
  check_locked(partition);
  if (effects.high_watermark_moved && partition.log()) {
    partition.log()->set_high_watermark(partition.state().high_watermark());
    if (partition.is_internal()) listener_.on_committed(partition);
  }
  if (effects.high_watermark_moved || effects.isr_changed || effects.low_watermark_moved) partition.waiting.look();
  else if (effects.followers_changed) partition.waiting.look_at_log_end();
  if (effects.isr_growth) listener_.on_isr_changed(partition, *effects.isr_growth);
  if (!effects.alter) return;
  if (!partition.mutex.held_elsewhere()) return listener_.on_isr_wanted(partition, *effects.alter);
  post(partition, [this, wanted = std::move(*effects.alter)](Partition& same) {
    // Reactor 0 may have asked for another ISR meanwhile, which this one must not replace.
    if (same.state().is_pending(wanted)) listener_.on_isr_wanted(same, wanted);
  });
}

Result<void> ReplicaManager::prepare_append(Partition& partition) {
  check_locked(partition);
  if (!partition.replica().awaits_recovery_point()) return seal(partition);
  // After a crash, the scan would begin at the old recovery point, and could miss the start of this leader epoch.
  if (const auto& failure = logs_.checkpoints().failure(partition.directory())) return unexpected(*failure);
  return fail(ErrorCode::NOT_LEADER_OR_FOLLOWER, "the checkpoints of {} still describe {} before its truncation",
              partition.directory(), partition.name());
}

Result<log::AppendResult> ReplicaManager::append(Partition& partition, std::span<uint8_t> batches, WallTime now,
                                                 log::AppendOrigin origin, WriteGroup* group) {
  if (!group) flusher_.finish_write(partition);  // These records would otherwise wait for the group of earlier ones.
  const auto ready = prepare_append(partition);
  const auto write = [&] { return partition.log()->append_as_leader(batches, partition.leader_epoch(), now, origin); };
  auto appended = !ready ? unexpected(ready.error()) : group ? group->append(partition, batches, write) : write();
  if (log::Journal* journal = appended && !group ? flusher_.add_to_journal(partition, batches, *appended) : nullptr)
    journal->start_writing();
  if (!appended && appended.error().code == ErrorCode::KAFKA_STORAGE_ERROR)
    on_append_error(partition, appended.error());
  return appended;
}

Result<void> ReplicaManager::skip_lost_offsets(Partition& partition) {
  if (partition.replica().folder() != FolderState::records_lost) return {};
  const log::Log& log = *partition.log();
  const int64_t end = std::max(log.lost_end(), partition.lost_end());
  if (log.log_end_offset() >= end) return {};
  const auto ready = prepare_append(partition);
  auto skipped = ready ? partition.log()->continue_at(end, context_.now().wall) : ready;
  if (skipped) {
    flusher_.flush(partition);
    after_append(partition);
  } else if (skipped.error().code == ErrorCode::KAFKA_STORAGE_ERROR) {
    on_append_error(partition, skipped.error());
  }
  return skipped;
}

Result<int64_t> ReplicaManager::append_own(Partition& partition, std::span<uint8_t> batches) {
  if (partition.under_min_isr()) return fail(ErrorCode::NOT_ENOUGH_REPLICAS, "{}", partition.name());
  const Now now = context_.now();
  TRY(const auto appended, append(partition, batches, now.wall, log::AppendOrigin::coordinator, context_.write_group));
  keep_recent(context_, partition, now.monotonic, batches);
  return appended.first_offset;
}

Result<int64_t> ReplicaManager::append_marker(Partition& partition, int64_t producer_id, int16_t producer_epoch,
                                              record::EndTransactionMarker marker, int transaction_version) {
  TRY_VOID(partition.log()->producers().check_marker(producer_id, producer_epoch, marker, transaction_version));
  Bytes batch = record::end_transaction_batch(context_.now().wall.milliseconds, producer_id, producer_epoch, marker);
  return append_own(partition, batch);
}

std::optional<ErrorCode> ReplicaManager::check_replicated(const TopicIdPartition& id, int32_t leader_epoch,
                                                          int64_t end_offset) {
  const Partition* partition = hosted(id);
  return partition ? partition->check_replicated(leader_epoch, end_offset) : ErrorCode::NOT_LEADER_OR_FOLLOWER;
}

void ReplicaManager::write_out(Partition& partition) {
  logs_.write_back().after_append(*partition.log());
  flusher_.flush_if_due(partition);
  // A segment that was rolled is synced now, so that a recovery need not read it.
  if (needs_background_flush(*partition.log()) && !partition.is_flushing()) flusher_.flush(partition);
}

void ReplicaManager::after_append(Partition& partition) {
  flusher_.require_durable(partition);
  write_out(partition);
  if (partition.replica().cannot_write()) {
    partition.step(Replica::WritePossible{});
    update_resignation(partition);
  }
  act(partition, partition.state().on_log_end(context_.clock.monotonic(), partition.log()->log_end_offset()));
  partition.waiting.look_at_log_end();
}

void ReplicaManager::after_fetch(Partition& partition, int64_t leader_high_watermark) {
  // Below the high watermark it cannot join the ISR, so nobody counts on its next Fetch.
  if (partition.log()->log_end_offset() >= leader_high_watermark) flusher_.require_durable(partition);
  write_out(partition);
  auto effects = partition.state().on_log_end(context_.clock.monotonic(), partition.log()->log_end_offset());
  effects.add(partition.state().on_leader_high_watermark(leader_high_watermark));
  act(partition, std::move(effects));
}

void ReplicaManager::after_truncation(Partition& partition) {
  collect_removals(partition);
  lower_checkpoints(partition);
  flusher_.on_truncated(partition);
  flusher_.flush(partition);  // The log does not roll before that.
  partition.repairs().damage_noted =
      std::min(partition.repairs().damage_noted, partition.log()->integrity().damaged_ranges().size());
  if (partition.replica().has_resigned()) update_resignation(partition);  // its damage may be gone
  listener_.on_truncated(partition);
  act(partition, partition.state().on_log_end(context_.clock.monotonic(), partition.log()->log_end_offset()));
  partition.waiting.look();
}

void ReplicaManager::lower_checkpoints(Partition& partition) {
  unsigned files = logs_.lower_checkpoints(partition);
  partition.limit_stored_log_start(checkpoint_log_start(partition));
  if (partition.stored_log_start() < partition.log()->log_start_offset()) {
    store_log_start(partition, [](const Result<void>& /*stored*/) {}, Checkpoints::Wait::until_stored);
    // The files of a tiered log do not show that it has restarted at a higher offset.
    if (partition.log()->config().is_tiered) files |= Checkpoints::log_starts;
  }
  if (files != 0) store_before_fetching(partition, files);
}

void ReplicaManager::store_before_fetching(Partition& partition, unsigned files) {
  const uint64_t ticket = ++last_checkpoint_ticket_;
  partition.step(Replica::CheckpointsLowered{ticket, (files & Checkpoints::recovery_points) != 0});
  const auto stored = [this, id = partition.id(), ticket](const Result<void>& /*stored*/) {
    if (auto* same = hosted(id)) same->step(Replica::CheckpointsStored{ticket});
  };
  logs_.checkpoints().store(partition.directory(), files, stored, Checkpoints::Wait::until_stored);
}

void ReplicaManager::on_read_error(Partition& partition, const Error& error) {
  if (partition.mutex.held_elsewhere()) {
    return post(partition, [this, error, log = partition.log_id()](Partition& same) {
      if (find_by_log_id(log)) on_read_error(same, error);
    });
  }
  if (error.code == ErrorCode::KAFKA_STORAGE_ERROR) on_storage_error(partition, error);
  note_damage(partition);
}

void ReplicaManager::note_damage(Partition& partition) {
  if (partition.offline()) return;
  context_.lines.print(partition.log()->folder().take_notices());
  const size_t found = partition.log()->integrity().damaged_ranges().size();
  const size_t noted = std::exchange(partition.repairs().damage_noted, found);
  if (found > noted) {
    context_.metrics.damage_found.add(found - noted);
    warn_of_deletable_prefix(partition);
    partition.repairs().on_new_damage();
  }
  if (found == noted) return;
  context_.loop.post(scope_of(partition).bind([this](Partition& damaged) {
    flusher_.flush_manifest(damaged);
    update_resignation(damaged);
    listener_.on_damaged(damaged);
  }));
}

void ReplicaManager::suspect_damage(Partition& partition) {
  partition.log()->integrity().forget_verified();
  note_damage(partition);
  listener_.on_unverified(partition);
}

}  // namespace castellan::store
