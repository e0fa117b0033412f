// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Looking records up by their timestamps.

#include "log/log.h"
#include "log/segment.h"
#include "protocol/record/log_reader.h"

namespace castellan::log {

namespace {

// The result is one whole batch with a valid checksum.
Result<Bytes> load_batch(Log& log, SegmentSet::Iterator segment, const BatchPlace& place) {
  TRY_VOID(log.integrity().check_readable(place.base_offset, place.base_offset + 1));
  TRY(const auto file, segment->second->file());
  // No checksum covers the base offset, so the batch must lie within the offsets of its place.
  const FetchData data{.file = file,
                       .position = place.position,
                       .length = place.size,
                       .segment_base_offset = place.base_offset,
                       .segment_end_offset = place.last_offset + 1};
  auto bytes = data.load_checked();
  const bool is_damaged = !bytes && bytes.error().code == ErrorCode::CORRUPT_MESSAGE;
  // This records the damage, which starts the repair.
  TRY(const auto sendable,
      log.integrity().find_sendable(segment, place, place.position + place.size, log.leader_epochs()));
  if (is_damaged || sendable.end < place.position + place.size)
    return fail(ErrorCode::CORRUPT_MESSAGE, "{} cannot be read at byte {}", segment->second->path(), place.position);
  if (bytes && sendable.corrected_epoch) record::set_leader_epoch(*bytes, *sendable.corrected_epoch);
  return bytes;
}

Result<std::optional<TimestampOffset>> search_segments(Log& log, int64_t timestamp, int64_t limit) {
  for (auto segment = log.segments().holding(log.segments().start_offset()); segment != log.segments().end();
       ++segment) {
    TRY(const int64_t largest, segment->second->load_largest_timestamp());
    if (largest < timestamp) continue;
    int64_t from = log.segments().start_offset();
    for (;;) {
      std::vector<BadBytes> bad;
      TRY(const auto place, segment->second->find_timestamp(timestamp, from, bad));
      if (!bad.empty() && log.config().is_partition) TRY_VOID(segment->second->check_size());
      for (const BadBytes& range : bad) log.integrity().add(segment, range);
      if (!bad.empty()) {
        const int64_t passed_end = place ? place->base_offset : log.segments().end_of(segment);
        TRY_VOID(log.integrity().check_readable(std::max(from, bad.front().next_offset), std::min(passed_end, limit)));
      }
      if (!place) break;
      if (place->base_offset >= limit) return std::nullopt;
      TRY(const Bytes bytes, load_batch(log, segment, *place));
      record::LogReader reader(bytes, record::Detail::sizes);
      TRY_VOID(reader.next_batch());
      record::Record record;
      for (;;) {
        TRY(const bool more, reader.next(record));
        if (!more) break;
        if (record.timestamp < timestamp || record.offset < log.segments().start_offset()) continue;
        if (record.offset >= limit) return std::nullopt;
        return TimestampOffset{record.timestamp, record.offset, reader.batch().leader_epoch()};
      }
      from = place->last_offset + 1;
    }
  }
  return std::nullopt;
}

}  // namespace

Result<std::optional<TimestampOffset>> offset_for_timestamp(Log& log, int64_t timestamp, int64_t limit) {
  TRY(const auto found, search_segments(log, timestamp, limit));
  // A rebuilt index omits damaged batches. If one lies just before the result, it may have the wanted record.
  const int64_t end = found ? found->offset : std::min(limit, log.log_end_offset());
  if (end > log.segments().start_offset()) TRY_VOID(log.integrity().check_readable(end - 1, end));
  return found;
}

Result<std::optional<TimestampOffset>> offset_of_max_timestamp(Log& log) {
  TimeIndex::Entry best{
      .timestamp = INT64_MIN,
      .offset = 0};  // records without a time have -1, and the first of them counts when there are no others
  SegmentSet::Iterator holding = log.segments().end();
  for (auto segment = log.segments().holding(log.segments().start_offset()); segment != log.segments().end();
       ++segment) {
    TRY(const TimeIndex::Entry entry, segment->second->largest());
    if (entry.timestamp <= best.timestamp) continue;
    best = entry;
    holding = segment;
  }
  if (holding == log.segments().end()) return std::nullopt;
  std::vector<BadBytes> bad;
  TRY(const auto place, holding->second->find(std::max(best.offset, holding->first), bad));
  for (const BadBytes& range : bad) log.integrity().add(holding, range);
  if (best.offset >= log.log_start_offset()) TRY_VOID(log.integrity().check_readable(best.offset, best.offset + 1));
  if (!place) return std::nullopt;
  TRY(const Bytes bytes, load_batch(log, holding, *place));
  record::LogReader reader(bytes, record::Detail::sizes);
  TRY_VOID(reader.next_batch());
  const auto batch = reader.batch();
  record::Record record;
  for (;;) {
    TRY(const bool more, reader.next(record));
    if (!more) return std::nullopt;
    if (record.timestamp == batch.max_timestamp())
      return TimestampOffset{record.timestamp, record.offset, batch.leader_epoch()};
  }
}

}  // namespace castellan::log
