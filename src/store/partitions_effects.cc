// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What follows when a partition's log or its replicas have moved.

#include "store/context.h"
#include "store/partitions.h"

namespace castellan::store {

bool Partitions::act(Partition& partition, partition::Effects effects) {
  if (effects.high_watermark_moved && partition.log()) {
    partition.log()->set_high_watermark(partition.state().high_watermark());
    if (partition.is_internal() && on_committed) on_committed(partition);
  }
  const bool tell = effects.high_watermark_moved || effects.isr_changed || effects.low_watermark_moved;
  if (tell) partition.waiting.look();
  if (effects.alter && on_isr_wanted) on_isr_wanted(partition, std::move(*effects.alter));
  return tell;
}

Result<int64_t> Partitions::append_own(Partition& partition, std::span<uint8_t> batches) {
  if (partition.under_min_isr()) return fail(ErrorCode::NOT_ENOUGH_REPLICAS, "{}", partition.name());
  const WallTime now = context_.now().wall;
  const auto offset = [&]() -> Result<int64_t> {
    TRY_VOID(seal(partition));
    TRY(const auto appended, partition.log()->append_as_leader(batches, partition.leader_epoch(), now, log::AppendOrigin::coordinator));
    return appended.first_offset;
  }();
  if (!offset && offset.error().code == ErrorCode::KAFKA_STORAGE_ERROR) on_storage_error(partition, offset.error());
  return offset;
}

Result<int64_t> Partitions::append_marker(Partition& partition, int64_t producer_id, int16_t producer_epoch,
                                          record::EndTransactionMarker marker, int transaction_version) {
  TRY_VOID(partition.log()->producers().check_marker(producer_id, producer_epoch, marker, transaction_version));
  Bytes batch = record::end_transaction_batch(context_.now().wall.milliseconds, producer_id, producer_epoch, marker);
  return append_own(partition, batch);
}

void Partitions::after_append(Partition& partition) {
  const bool told =
      act(partition, partition.state().on_log_end(context_.now().monotonic, partition.log()->log_end_offset()));
  if (on_rolled && partition.log()->has_unsynced_sealed_segment()) on_rolled(partition);
  if (!told) partition.waiting.look();  // followers wait for the log's end, not for the high watermark
}

void Partitions::after_fetch(Partition& partition, int64_t leader_high_watermark) {
  auto effects = partition.state().on_log_end(context_.now().monotonic, partition.log()->log_end_offset());
  effects.add(partition.state().on_leader_high_watermark(leader_high_watermark));
  act(partition, std::move(effects));
  if (on_rolled && partition.log()->has_unsynced_sealed_segment()) on_rolled(partition);
}

void Partitions::after_truncation(Partition& partition) {
  if (on_truncated) on_truncated(partition);
  act(partition, partition.state().on_log_end(context_.now().monotonic, partition.log()->log_end_offset()));
  partition.waiting.look();
}

void Partitions::note_damage(Partition& partition) {
  if (partition.offline()) return;
  context_.lines.print(partition.log()->take_notices());
  const size_t found = partition.log()->damaged_ranges().size();
  if (found > partition.damage_noted) context_.metrics.damage_found.add(found - partition.damage_noted);
  partition.damage_noted = found;
}

}  // namespace castellan::store
