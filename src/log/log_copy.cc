// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a reader that copies or replays batches must check, because no checksum covers their offsets and epochs.

#include "log/log.h"
#include "log/segment.h"

namespace castellan::log {

Result<void> check_first_batch(Log& log, FetchData& data) {
  if (data.length < record::batch_header_size) return {};
  std::array<uint8_t, record::batch_header_size> header{};
  TRY_VOID(data.file->read_at(data.position, header));
  const record::BatchView batch(header);
  // The log may remember the damaged header of its last batch.
  const bool is_beyond_end = data.first_end_offset > data.segment_end_offset;
  if (!is_beyond_end && batch.base_offset() == data.first_offset && batch.size() == data.first_size) {
    // The cache decides where followers truncate, so their copies must agree with it.
    const auto epoch = log.leader_epochs().epoch_for_offset(data.first_end_offset - 1);
    const bool has_epoch = batch.magic() == record::current_magic && batch.leader_epoch() != record::no_leader_epoch;
    if (has_epoch && epoch && *epoch != batch.leader_epoch()) {
      data.corrected_epoch = epoch;
      data.length = std::min(data.length, data.first_size);
    }
    return {};
  }
  const auto segment = log.segments().find(data.segment_base_offset);
  if (log.config().is_partition) TRY_VOID(segment->second->check_size());
  const uint64_t end = data.position + data.first_size;
  log.integrity().add(segment, {.position = data.position,
                                .end = end,
                                .good_follows = !is_beyond_end && end < segment->second->size(),
                                .next_offset = is_beyond_end ? segment->first : data.first_offset,
                                .resumed_offset = data.first_end_offset,
                                .reason = fmt::format("a batch cannot have offset {} and {} bytes here",
                                                      batch.base_offset(), batch.size())});
  return fail(ErrorCode::CORRUPT_MESSAGE, "{} has a damaged batch at byte {}", segment->second->path(), data.position);
}

BytesView confirmed_batches(BytesView records, bool of_one_epoch) {
  size_t last_position = 0;
  bool last_follows_gap = false;
  int64_t last_offset = -1;
  for (size_t position = 0; records.size() - position >= record::batch_header_size;) {
    const record::BatchView batch(records.subspan(position));
    if (batch.size() < record::batch_header_size || batch.size() > records.size() - position) break;
    if (batch.magic() != record::current_magic) return records;
    if (position > 0 && batch.base_offset() <= last_offset)
      return records.first(last_follows_gap ? last_position : position);
    if (of_one_epoch && batch.leader_epoch() != record::BatchView(records).leader_epoch())
      return records.first(position);
    last_follows_gap = position > 0 && batch.base_offset() - 1 > last_offset;
    last_offset = batch.last_offset();
    last_position = std::exchange(position, position + batch.size());
  }
  return last_follows_gap ? records.first(last_position) : records;
}

Result<bool> end_at_next_epoch(Log& log, FetchData& data) {
  if (data.length <= data.first_size) return false;
  const auto& epochs = log.leader_epochs().entries();
  const auto next = std::ranges::lower_bound(epochs, data.first_end_offset, {}, &EpochEntry::start_offset);
  if (next == epochs.end() || next->start_offset >= data.segment_end_offset) return false;
  std::vector<BadBytes> ignored;
  TRY(const auto place, log.segments().find(data.segment_base_offset)->second->find(next->start_offset, ignored));
  if (!place || place->position <= data.position || place->position >= data.position + data.length) return false;
  data.length = static_cast<uint32_t>(place->position - data.position);
  return true;
}

Result<Bytes> load_confirmed(Log& log, FetchData data) {
  TRY_VOID(check_first_batch(log, data));
  TRY(Bytes bytes, data.load_checked());
  bytes.resize(confirmed_batches(bytes).size());
  return bytes;
}

}  // namespace castellan::log
