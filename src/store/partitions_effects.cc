// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What follows when a partition's log or its replicas have moved.

#include "base/planted_fault.h"
#include "store/context.h"
#include "store/partitions.h"

namespace castellan::store {

void Partitions::act(Partition& partition, partition::Effects effects) {
  if (effects.high_watermark_moved && partition.log()) {
    partition.log()->set_high_watermark(partition.state().high_watermark());
    if (partition.is_internal() && on_committed) on_committed(partition);
  }
  if (effects.high_watermark_moved || effects.isr_changed || effects.low_watermark_moved) partition.waiting.look();
  if (effects.alter && on_isr_wanted) on_isr_wanted(partition, std::move(*effects.alter));
}

Result<int64_t> Partitions::append_own(Partition& partition, std::span<uint8_t> batches) {
  if (partition.under_min_isr()) return fail(ErrorCode::NOT_ENOUGH_REPLICAS, "{}", partition.name());
  const WallTime now = context_.now().wall;
  auto offset = [&]() -> Result<int64_t> {
    TRY_VOID(seal(partition));
    TRY(const auto appended,
        partition.log()->append_as_leader(batches, partition.leader_epoch(), now, log::AppendOrigin::coordinator));
    return appended.first_offset;
  }();
  if (!offset && offset.error().code == ErrorCode::KAFKA_STORAGE_ERROR) on_storage_error(partition, offset.error());
  if (!offset) return offset;
  // As long as the log is served the records are in it, and their coordinator must not take them back.
  if (auto flushed = flush_if_due(partition, now); !flushed && partition.offline()) return unexpected(flushed.error());
  return offset;
}

Result<int64_t> Partitions::append_marker(Partition& partition, int64_t producer_id, int16_t producer_epoch,
                                          record::EndTransactionMarker marker, int transaction_version) {
  TRY_VOID(partition.log()->producers().check_marker(producer_id, producer_epoch, marker, transaction_version));
  Bytes batch = record::end_transaction_batch(context_.now().wall.milliseconds, producer_id, producer_epoch, marker);
  return append_own(partition, batch);
}

std::optional<ErrorCode> Partitions::check_replicated(const PartitionId& id, int32_t leader_epoch, int64_t end_offset) {
  const Partition* partition = hosted(id);
  // Who led, lost it and leads again may have lost the records too. A new epoch of the same leader changes nothing.
  if (!partition || partition->check_leader(-1) != ErrorCode::NONE || leader_epoch < partition->state().leads_since())
    return planted(Fault::acks_all_without_leadership) ? ErrorCode::NONE : ErrorCode::NOT_LEADER_OR_FOLLOWER;
  return partition->state().check_replicated(end_offset);
}

Result<void> Partitions::flush_if_due(Partition& partition, WallTime now) {
  if (!partition.log()->flush_due(now)) return {};
  auto flushed = finish_seal(partition);
  if (flushed) flushed = partition.log()->flush();
  if (!flushed) on_storage_error(partition, flushed.error());
  return flushed;
}

void Partitions::tell_if_rolled(Partition& partition) {
  if (on_rolled && partition.log() && partition.log()->has_unsynced_sealed_segment()) on_rolled(partition);
}

void Partitions::after_append(Partition& partition) {
  write_back_.after_append(*partition.log());
  act(partition, partition.state().on_log_end(context_.now().monotonic, partition.log()->log_end_offset()));
  tell_if_rolled(partition);
  partition.waiting.look_at_log_end();
}

void Partitions::after_fetch(Partition& partition, int64_t leader_high_watermark) {
  write_back_.after_append(*partition.log());
  auto effects = partition.state().on_log_end(context_.now().monotonic, partition.log()->log_end_offset());
  effects.add(partition.state().on_leader_high_watermark(leader_high_watermark));
  act(partition, std::move(effects));
  tell_if_rolled(partition);
}

void Partitions::after_truncation(Partition& partition) {
  lower_cleaner_checkpoint(partition);
  if (on_truncated) on_truncated(partition);
  act(partition, partition.state().on_log_end(context_.now().monotonic, partition.log()->log_end_offset()));
  partition.waiting.look();
}

void Partitions::lower_cleaner_checkpoint(Partition& partition) {
  auto& state = *directories_.by_path(partition.directory())->state;
  const auto checkpoint = state.cleaned.find(partition.topic_partition());
  if (checkpoint == state.cleaned.end()) return;
  const int64_t active = partition.log()->segments().back().base_offset;
  if (checkpoint->second <= active) return;
  checkpoint->second = active;
  // A disk that is broken fails the next append, too.
  if (auto written = state.write_cleaned(); !written) context_.lines.complain(written.error().message);
}

void Partitions::note_damage(Partition& partition) {
  if (partition.offline()) return;
  context_.lines.print(partition.log()->take_notices());
  const size_t found = partition.log()->damaged_ranges().size();
  if (found > partition.damage_noted) context_.metrics.damage_found.add(found - partition.damage_noted);
  partition.damage_noted = found;
}

}  // namespace castellan::store
