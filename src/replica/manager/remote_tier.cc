// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/remote_tier.h"

namespace castellan::store {

Result<Bytes> RemoteCopy::load() const {
  TRY(Bytes bytes, data.load_checked());
  bool has_changed = bytes.size() != data.length;
  record::BatchScanner scanner(bytes);
  while (const auto batch = scanner.next().value_or(std::nullopt)) {
    const size_t position = scanner.position() - batch->size();
    // No checksum covers a base offset, and these two batches have a neighbour on one side only.
    has_changed |= position == 0 && batch->base_offset() != data.first_offset;
    has_changed |= scanner.remaining().empty() && batch->next_offset() != data_end;
    const auto epoch = epochs.epoch_for_offset(batch->last_offset());
    if (epoch && batch->leader_epoch() != record::no_leader_epoch)
      record::set_leader_epoch(std::span(bytes).subspan(position), *epoch);
  }
  if (has_changed)
    return fail(ErrorCode::CORRUPT_MESSAGE, "the batches of offsets {} to {} have changed", data.first_offset,
                data_end - 1);
  return bytes;
}

int64_t remote_read_end(const log::Log& log) {
  int64_t end = log.segments().start_offset();
  if (!log.config().is_tiered) return end;
  for (const log::DamagedRange& range : log.integrity().damaged_ranges()) {
    if (range.is_gap()) end = std::max(end, range.end_offset);
  }
  return end;
}

FoundOffset offset_for_timestamp(RemoteTier* tier, Partition& partition, int64_t timestamp, int64_t limit) {
  if (tier && partition.log()->log_start_offset() < remote_read_end(*partition.log())) {
    auto remote = tier->offset_for_timestamp(partition, timestamp, limit);
    if (!remote || *remote) return remote;
  }
  return log::offset_for_timestamp(*partition.log(), timestamp, limit);
}

FoundOffset offset_of_max_timestamp(RemoteTier* tier, Partition& partition) {
  TRY(const auto local, log::offset_of_max_timestamp(*partition.log()));
  if (!tier || partition.log()->log_start_offset() >= remote_read_end(*partition.log())) return local;
  TRY(const auto remote, tier->offset_of_max_timestamp(partition, local ? local->timestamp : INT64_MIN));
  return remote ? remote : local;
}

}  // namespace castellan::store
