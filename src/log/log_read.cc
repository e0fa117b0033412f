// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Reading batches, and the aborted transactions among them.

#include "common/base/check.h"
#include "log/log.h"
#include "log/segment.h"
#include "protocol/record/log_reader.h"
#include "protocol/record/old_format.h"

namespace castellan::log {

Result<Bytes> FetchData::load() const {
  Bytes bytes(length);
  if (length == 0) return bytes;
  TRY(const size_t got, file->read_at(position, bytes));
  bytes.resize(got);
  if (corrected_epoch && got >= record::batch_header_size) record::set_leader_epoch(bytes, *corrected_epoch);
  return bytes;
}

Result<Bytes> FetchData::load_checked() const {
  TRY(Bytes bytes, load());
  record::LogReader reader(bytes);
  size_t previous = 0, end = 0;
  for (int64_t next_offset = segment_base_offset; reader.next_batch().value_or(false);) {
    const record::BatchView batch = reader.batch();
    if (!(record::is_old(batch) ? record::old_checksum_valid(BytesView(bytes).subspan(end, batch.size())) : batch.crc_valid())) break;
    if (batch.base_offset() < std::exchange(next_offset, batch.next_offset()) || next_offset > segment_end_offset) {
      // No checksum covers a base offset, so either batch may have the wrong one.
      return fail(ErrorCode::CORRUPT_MESSAGE, "segment {} has offsets out of order at byte {}", segment_base_offset, position + previous);
    }
    previous = std::exchange(end, end + batch.size());
  }
  if (end == 0 && length > 0) return fail(ErrorCode::CORRUPT_MESSAGE, "segment {} has a damaged batch at byte {}", segment_base_offset, position);
  bytes.resize(end);
  return bytes;
}

Result<FetchData> Log::read(int64_t offset, uint32_t max_bytes, int64_t limit, bool min_one_batch, std::optional<WallTime> now) {
  if (offset < segments().start_offset() || offset > log_end_offset())
    return fail(ErrorCode::OFFSET_OUT_OF_RANGE, "offset {} is not within the log's {} to {}", offset, segments().start_offset(), log_end_offset());
  limit = std::min(limit, log_end_offset());
  FetchData data;
  if (offset >= limit) return data;

  for (auto segment = parts_.segments.holding(offset); segment != parts_.segments.end() && segment->first < limit; ++segment) {
    Segment& bytes = *segment->second;
    std::vector<BadBytes> bad;
    TRY(const auto place, bytes.find(offset, bad));
    if (!bad.empty() && config().is_partition) TRY_VOID(bytes.check_size());
    for (const BadBytes& range : bad) integrity().add(segment, range);
    // From a gap that compaction has left, the read must not pass over damage either.
    const int64_t passed_end = std::max(offset + 1, place ? place->base_offset : parts_.segments.end_of(segment));
    TRY_VOID(integrity().check_readable(offset, passed_end));
    if (!place) continue;  // compacted away: the next segment has what follows
    if (place->base_offset >= limit) return data;

    uint64_t end = bytes.size();
    if (limit < parts_.segments.end_of(segment)) {
      std::vector<BadBytes> ignored;
      TRY(const auto beyond, bytes.find(limit, ignored));
      if (beyond) end = beyond->position;
    }
    data.segment_base_offset = bytes.base_offset();
    data.segment_end_offset = parts_.segments.end_of(segment);
    if (place->size > max_bytes && !min_one_batch) {
      data.first_batch_too_large = true;
      return data;
    }
    const uint64_t most = std::max<uint64_t>(max_bytes, min_one_batch ? place->size : 0);
    end = std::min(end, place->position + most);
    TRY(const auto sendable, integrity().find_sendable(segment, *place, end, leader_epochs(), now));
    end = sendable.end;
    data.corrected_epoch = sendable.corrected_epoch;
    if (end == place->position) {
      TRY_VOID(integrity().check_readable(offset, std::max(offset, place->base_offset) + 1));
      return fail(ErrorCode::CORRUPT_MESSAGE, "{} cannot be read at byte {}", bytes.path(), place->position);
    }
    TRY(data.file, bytes.file());
    data.first_offset = place->base_offset;
    data.first_end_offset = place->last_offset + 1;
    data.first_size = place->size;
    data.position = place->position;
    data.length = static_cast<uint32_t>(end - place->position);
    return data;
  }
  return data;
}

// --- transactions

Result<std::vector<AbortedTransaction>> Log::aborted_transactions(int64_t offset, const FetchData& data) {
  std::vector<AbortedTransaction> result;
  if (data.length == 0) return result;
  const auto first = parts_.segments.find(data.segment_base_offset);
  if (first == parts_.segments.end()) return result;  // deleted since: the next fetch starts elsewhere
  // The first offset that the data may not hold, from the index; an offset too high costs a few entries that the client ignores.
  int64_t upper_bound = parts_.segments.end_of(first);
  const uint64_t data_end = data.position + data.length;
  if (data_end < first->second->size()) {
    TRY(const auto entry, first->second->index_entry_from(data_end));
    if (entry) upper_bound = std::min(upper_bound, entry->offset + 1);
  }
  for (auto segment = first; segment != parts_.segments.end(); ++segment) {
    TRY(const auto* entries, segment->second->aborted());
    // They are in the order of their markers.
    for (const AbortedTransaction& entry : std::span(std::ranges::lower_bound(*entries, offset, {}, &AbortedTransaction::last_offset), entries->end())) {
      if (entry.first_offset < upper_bound) {
        // A recovery that has passed over a damaged commit marker joins that transaction with its producer's next one.
        for (const DamagedRange& range : integrity().damaged_ranges())
          if (range.kind != DamagedRange::Kind::headers && std::max(offset, entry.first_offset) < range.first_offset && range.first_offset < std::min(range.end_offset, entry.last_offset))
            return fail(ErrorCode::CORRUPT_MESSAGE, "the outcome of the transaction at offset {} is unknown: {}", entry.first_offset, range.text());
        result.push_back(entry);
      }
      if (entry.last_stable_offset >= upper_bound) return result;
    }
  }
  return result;
}

}  // namespace castellan::log
