// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/tier/upload_source.h"

#include "common/base/saturating.h"
#include "log/segment.h"

namespace castellan::tier {

namespace {

// As in Apache Kafka, a segment without timestamps has the time of its file.
Result<int64_t> largest_timestamp_of(log::Log& log, log::Segment& segment) {
  TRY(const int64_t largest, segment.load_largest_timestamp());
  return largest >= 0 ? largest : log.folder().files().modified_ms(segment.path());
}

// It is only a claim, which SegmentEncoder checks.
struct UploadStart {
  int64_t offset = 0;
  uint64_t position = 0;
};

Result<UploadStart> upload_start(const log::Log& log, log::Segment& segment, int64_t from) {
  UploadStart start{segment.base_offset(), 0};
  // No repair covers damage below the log start, so the upload begins behind it.
  for (const log::DamagedRange& range : log.integrity().damaged_ranges()) {
    if (range.length > 0 && range.file == segment.path() && range.end_offset <= log.log_start_offset())
      start = {range.end_offset, range.position + range.length};
  }
  // Only the digest of the whole file shows a changed offset beside a gap.
  if (from <= std::max(start.offset, log.log_start_offset()) || log.integrity().was_compacted()) return start;
  std::vector<log::BadBytes> bad;
  TRY(const auto place, segment.find(from, bad));
  return place && place->base_offset == from && bad.empty() ? UploadStart{from, place->position} : start;
}

}  // namespace

// KIP-1241: either limit makes a segment due.
Result<bool> has_lagged_enough(Partition& partition, log::SegmentSet::Iterator at, WallTime now) {
  const config::RemoteLogConfig& config = partition.config().remote;
  if (config.copy_lag_ms == 0 || config.copy_lag_bytes == 0) return true;
  log::Log& log = *partition.log();
  int64_t bytes_behind = 0;
  for (auto later = std::next(at); later != log.segments().end(); ++later)
    bytes_behind += static_cast<int64_t>(later->second->size());
  if (config.copy_lag_bytes > 0 && bytes_behind >= config.copy_lag_bytes) return true;
  if (config.copy_lag_ms < 0) return false;
  TRY(const int64_t largest, largest_timestamp_of(log, *at->second));
  const int64_t age = saturating_subtract(now.milliseconds, largest);
  return age < 0 || age >= config.copy_lag_ms;
}

Result<objects::SegmentSource> describe_upload(Partition& partition, log::SegmentSet::Iterator at, int64_t from,
                                               catalog::RemoteSegment& remote) {
  log::Log& log = *partition.log();
  const int64_t end = log.segments().end_of(at);
  // Damage can also hide a marker, on which the transaction indexes and producer snapshots of later segments depend.
  if (const auto damage = partition.damage(); !damage.empty() && damage.front().first_offset < end)
    return fail(ErrorCode::INVALID_RECORD, "it must be repaired or salvaged first: {}", damage.front().text());

  log::LeaderEpochCache epochs = log.leader_epochs();
  epochs.truncate_from_end(end);
  log::Segment& segment = *at->second;
  const log::SealedSegment* entry = log.integrity().manifest().find(at->first);
  TRY(auto file, segment.file());
  TRY(const auto* aborted, segment.aborted());
  TRY(const UploadStart start, upload_start(log, segment, from));
  objects::SegmentSource source{.file = std::move(file),
                                .position = start.position,
                                .size = segment.size() - start.position,
                                .digest = entry && start.position == 0 ? entry->digest : std::nullopt,
                                .may_have_gaps = log.integrity().was_compacted(),
                                .index_interval_bytes = log.config().index_interval_bytes,
                                .leader_epochs = epochs.entries(),
                                .aborted = *aborted};
  std::erase_if(source.aborted, [&](const log::AbortedTransaction& one) { return one.last_offset < start.offset; });
  epochs.truncate_from_start(start.offset);
  // The first epoch may begin inside the segment, if the replica has copied a compacted log.
  if (epochs.entries().empty())
    return fail(ErrorCode::INVALID_RECORD, "{} has records without a leader epoch", segment.path());
  TRY(remote.max_timestamp, largest_timestamp_of(log, segment));
  remote.start_offset = start.offset;
  remote.end_offset = end;
  remote.epochs = epochs.entries();
  remote.size = static_cast<int32_t>(source.size);
  remote.has_no_transaction_index = source.aborted.empty();
  return source;
}

}  // namespace castellan::tier
