// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Reading, looking up by time, and what must be checked before bytes leave.

#include "common/base/check.h"
#include "system/io/cached_reads.h"
#include "log/confirmed_batches.h"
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

std::string DamagedRange::text() const {
  return fmt::format("{} is damaged at byte {} ({} bytes, offsets {} to {}): {}", file, position, length, first_offset, end_offset - 1, reason);
}

std::unexpected<Error> Log::damaged(const DamagedRange& range, int64_t offset) const {
  return fail(ErrorCode::CORRUPT_MESSAGE, "offset {} cannot be read: {}", offset, range.text());
}

const DamagedRange* Log::damaged_bytes_in(int64_t first_offset, int64_t end_offset) const {
  for (const DamagedRange& range : damaged_)
    if (!range.is_gap() && std::max(range.first_offset, first_offset) < std::min(range.end_offset, end_offset)) return &range;
  return nullptr;
}

void Log::add_damage(SegmentMap::const_iterator segment, const BadBytes& bad) {
  const std::string& file = segment->second->path();
  for (const DamagedRange& known : damaged_)
    if (known.file == file && known.position <= bad.position && bad.position < known.position + known.length) return;
  // A scan that began right at the damage does not know which offset came before it: one from the index entry before it does.
  const io::WaitingReads whole;
  int64_t first_offset = bad.next_offset;
  if (const auto log = segment->second->file()) {
    SegmentScanner scanner(**log, segment->second->position_before(bad.position).value_or(0), bad.position, segment->first, segment->first, end_of(segment), ScanDepth::headers);
    for (auto batch = scanner.next(); batch && *batch; batch = scanner.next()) first_offset = std::max(first_offset, scanner.next_offset());
  }
  DamagedRange range{.first_offset = first_offset,
                     .end_offset = bad.good_follows ? bad.resumed_offset : end_of(segment),
                     .file = file,
                     .position = bad.position,
                     .length = bad.end - bad.position,
                     .reason = bad.reason};
  segment->second->verified().add(bad.position, bad.end);  // known, though not good
  notice(Notice::Level::error, range.text() + "; the records before and behind it are served");
  const auto at = std::ranges::upper_bound(damaged_, range.first_offset, {}, &DamagedRange::first_offset);
  damaged_.insert(at, std::move(range));
}

Result<uint64_t> Log::sendable_end(SegmentMap::iterator segment, const BatchPlace& place, uint64_t end) {
  Segment& bytes = *segment->second;
  if (!bytes.verified().cover(place.position, end)) {
    TRY(const auto file, bytes.file());
    const int64_t first_offset = place.position == 0 ? segment->first : place.base_offset;
    SegmentScanner scanner(*file, place.position, bytes.size(), segment->first, first_offset, bytes.limit_offset(), ScanDepth::checksums);
    while (scanner.end_position() < end) {
      const int64_t expected = scanner.next_offset();
      TRY(const auto batch, scanner.next());
      if (!batch) break;
      // The verification does not read these batches again. It needs the last one to check for a gap behind the segment.
      was_compacted_ |= scanner.bad().empty() && batch->base_offset() > expected;
      if (scanner.end_position() < bytes.size() || std::next(segment) == segments_.end()) bytes.verified().add(scanner.position(), scanner.end_position());
    }
    for (const BadBytes& bad : scanner.bad()) add_damage(segment, bad);
  }
  for (const DamagedRange& range : damaged_)
    if (range.file == bytes.path() && range.position < end && range.position + range.length > place.position) end = std::max(range.position, place.position);
  return end;
}

Result<FetchData> Log::read(int64_t offset, uint32_t max_bytes, int64_t limit, bool min_one_batch) {
  if (offset < log_start_offset_ || offset > log_end_offset_)
    return fail(ErrorCode::OFFSET_OUT_OF_RANGE, "offset {} is not within the log's {} to {}", offset, log_start_offset_, log_end_offset_);
  limit = std::min(limit, log_end_offset_);
  FetchData data;
  if (offset >= limit) return data;

  for (auto segment = segment_holding(offset); segment != segments_.end() && segment->first < limit; ++segment) {
    Segment& bytes = *segment->second;
    std::vector<BadBytes> bad;
    TRY(const auto place, bytes.find(offset, bad));
    for (const BadBytes& range : bad) add_damage(segment, range);
    // From a gap that compaction has left, the read must not pass over damage either.
    const int64_t passed_end = std::max(offset + 1, place ? place->base_offset : end_of(segment));
    if (const DamagedRange* range = damaged_bytes_in(offset, passed_end)) return damaged(*range, offset);
    if (!place) continue;  // compacted away: the next segment has what follows
    if (place->base_offset >= limit) return data;

    uint64_t end = bytes.size();
    if (limit < end_of(segment)) {
      std::vector<BadBytes> ignored;
      TRY(const auto beyond, bytes.find(limit, ignored));
      if (beyond) end = beyond->position;
    }
    data.segment_base_offset = bytes.base_offset();
    data.segment_end_offset = end_of(segment);
    if (place->size > max_bytes && !min_one_batch) {
      data.first_batch_too_large = true;
      return data;
    }
    const uint64_t most = std::max<uint64_t>(max_bytes, min_one_batch ? place->size : 0);
    end = std::min(end, place->position + most);
    TRY(end, sendable_end(segment, *place, end));
    if (end == place->position) {
      if (const DamagedRange* range = damaged_bytes_in(offset, std::max(offset, place->base_offset) + 1)) return damaged(*range, offset);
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

Result<void> Log::check_first_batch(FetchData& data) {
  if (data.length < record::batch_header_size) return {};
  std::array<uint8_t, record::batch_header_size> header{};
  TRY_VOID(data.file->read_at(data.position, header));
  const record::BatchView batch(header);
  // The log may remember the damaged header of its last batch.
  const bool is_beyond_end = data.first_end_offset > data.segment_end_offset;
  if (!is_beyond_end && batch.base_offset() == data.first_offset && batch.size() == data.first_size) {
    // Followers are told to truncate by the cache, so their copies must agree with it.
    const auto epoch = leader_epochs_.epoch_for_offset(data.first_end_offset - 1);
    const bool has_epoch = batch.magic() == record::current_magic && batch.leader_epoch() != record::no_leader_epoch;
    if (has_epoch && epoch && *epoch != batch.leader_epoch()) {
      data.corrected_epoch = epoch;
      data.length = std::min(data.length, data.first_size);
    }
    return {};
  }
  const auto segment = segments_.find(data.segment_base_offset);
  const uint64_t end = data.position + data.first_size;
  add_damage(segment, {.position = data.position,
                       .end = end,
                       .good_follows = !is_beyond_end && end < segment->second->size(),
                       .next_offset = is_beyond_end ? segment->first : data.first_offset,
                       .resumed_offset = data.first_end_offset,
                       .reason = fmt::format("a batch cannot have offset {} and {} bytes here", batch.base_offset(), batch.size())});
  return fail(ErrorCode::CORRUPT_MESSAGE, "{} has a damaged batch at byte {}", segment->second->path(), data.position);
}

Result<bool> Log::end_at_next_epoch(FetchData& data) {
  if (data.length <= data.first_size) return false;
  const auto& epochs = leader_epochs_.entries();
  const auto next = std::ranges::lower_bound(epochs, data.first_end_offset, {}, &EpochEntry::start_offset);
  if (next == epochs.end() || next->start_offset >= data.segment_end_offset) return false;
  std::vector<BadBytes> ignored;
  TRY(const auto place, segments_.at(data.segment_base_offset)->find(next->start_offset, ignored));
  if (!place || place->position <= data.position || place->position >= data.position + data.length) return false;
  data.length = static_cast<uint32_t>(place->position - data.position);
  return true;
}

Result<Bytes> Log::load_confirmed(FetchData data) {
  TRY_VOID(check_first_batch(data));
  TRY(Bytes bytes, data.load_checked());
  bytes.resize(confirmed_batches(bytes).size());
  return bytes;
}

bool Log::is_in_earlier_segment(int64_t offset, int64_t end) { return segment_holding(offset) != segment_holding(end); }

// --- transactions

Result<std::vector<AbortedTransaction>> Log::aborted_transactions(int64_t offset, const FetchData& data) {
  std::vector<AbortedTransaction> result;
  if (data.length == 0) return result;
  const auto first = segments_.find(data.segment_base_offset);
  if (first == segments_.end()) return result;  // deleted since: the next fetch starts elsewhere
  // The first offset that the data may not hold, from the index; an offset too high costs a few entries that the client ignores.
  int64_t upper_bound = end_of(first);
  const uint64_t data_end = data.position + data.length;
  if (data_end < first->second->size()) {
    TRY(const auto entry, first->second->index_entry_from(data_end));
    if (entry) upper_bound = std::min(upper_bound, entry->offset + 1);
  }
  for (auto segment = first; segment != segments_.end(); ++segment) {
    TRY(const auto* entries, segment->second->aborted());
    for (const AbortedTransaction& entry : *entries) {
      if (entry.last_offset >= offset && entry.first_offset < upper_bound) {
        // A recovery that has passed over a damaged commit marker joins that transaction with its producer's next one.
        for (const DamagedRange& range : damaged_)
          if (std::max(offset, entry.first_offset) < range.first_offset && range.first_offset < std::min(range.end_offset, entry.last_offset))
            return fail(ErrorCode::CORRUPT_MESSAGE, "the outcome of the transaction at offset {} is unknown: {}", entry.first_offset, range.text());
        result.push_back(entry);
      }
      if (entry.last_stable_offset >= upper_bound) return result;
    }
  }
  return result;
}

// --- time

Result<Bytes> Log::load_batch(SegmentMap::iterator segment, const BatchPlace& place) {
  TRY(const uint64_t end, sendable_end(segment, place, place.position + place.size));
  if (end < place.position + place.size) {
    if (const DamagedRange* range = damaged_bytes_in(place.base_offset, place.base_offset + 1)) return damaged(*range, place.base_offset);
    return fail(ErrorCode::CORRUPT_MESSAGE, "{} cannot be read at byte {}", segment->second->path(), place.position);
  }
  TRY(const auto file, segment->second->file());
  Bytes bytes(place.size);
  TRY(const size_t got, file->read_at(place.position, bytes));
  if (got < bytes.size()) return fail(ErrorCode::KAFKA_STORAGE_ERROR, "{} became shorter while it was in use", segment->second->path());
  return bytes;
}

Result<std::optional<TimestampOffset>> Log::offset_for_timestamp(int64_t timestamp, int64_t limit) {
  for (auto segment = segment_holding(log_start_offset_); segment != segments_.end(); ++segment) {
    TRY(const int64_t largest, segment->second->load_largest_timestamp());
    if (largest < timestamp) continue;
    int64_t from = log_start_offset_;
    for (;;) {
      std::vector<BadBytes> bad;
      TRY(const auto place, segment->second->find_timestamp(timestamp, from, bad));
      for (const BadBytes& range : bad) add_damage(segment, range);
      if (!place) break;
      if (place->base_offset >= limit) return std::nullopt;
      TRY(const Bytes bytes, load_batch(segment, *place));
      record::LogReader reader(bytes, record::Detail::sizes);
      TRY_VOID(reader.next_batch());
      record::Record record;
      for (;;) {
        TRY(const bool more, reader.next(record));
        if (!more) break;
        if (record.timestamp < timestamp || record.offset < log_start_offset_) continue;
        if (record.offset >= limit) return std::nullopt;
        return TimestampOffset{record.timestamp, record.offset, reader.batch().leader_epoch()};
      }
      from = place->last_offset + 1;
    }
  }
  return std::nullopt;
}

Result<std::optional<TimestampOffset>> Log::offset_of_max_timestamp() {
  TimeIndex::Entry best{.timestamp = INT64_MIN, .offset = 0};  // records without a time have -1, and the first of them counts when there are no others
  SegmentMap::iterator holding = segments_.end();
  for (auto segment = segment_holding(log_start_offset_); segment != segments_.end(); ++segment) {
    TRY(const TimeIndex::Entry entry, segment->second->largest());
    if (entry.timestamp <= best.timestamp) continue;
    best = entry;
    holding = segment;
  }
  if (holding == segments_.end()) return std::nullopt;
  std::vector<BadBytes> bad;
  TRY(const auto place, holding->second->find(std::max(best.offset, holding->first), bad));
  for (const BadBytes& range : bad) add_damage(holding, range);
  if (!place) return std::nullopt;
  TRY(const Bytes bytes, load_batch(holding, *place));
  record::LogReader reader(bytes, record::Detail::sizes);
  TRY_VOID(reader.next_batch());
  const auto batch = reader.batch();
  record::Record record;
  for (;;) {
    TRY(const bool more, reader.next(record));
    if (!more) return std::nullopt;
    if (record.timestamp == batch.max_timestamp()) return TimestampOffset{record.timestamp, record.offset, batch.leader_epoch()};
  }
}

}  // namespace castellan::log
