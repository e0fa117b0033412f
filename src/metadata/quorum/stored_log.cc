// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/stored_log.h"

#include <algorithm>

#include "log/metadata_snapshot.h"
#include "log/segment.h"
#include "log/segment_scan.h"
#include "metadata/image/apply.h"
#include "metadata/image/metadata_batch.h"
#include "metadata/quorum/acknowledged.h"
#include "metadata/quorum/recovery_epoch.h"
#include "metadata/raft/control_records.h"

namespace castellan::quorum {
namespace {

Result<image::MetadataRecords> decode_records(const record::BatchView& batch) {
  image::MetadataRecords records;
  TRY_VOID(image::visit_metadata_batch(
      batch, [&](const image::MetadataRecord& record, Offset /*offset*/) { records.push_back(record); }));
  const auto is_no_op = [](const auto& record) { return std::holds_alternative<wire::NoOpRecord>(record.message); };
  if (std::ranges::all_of(records, is_no_op)) return image::MetadataRecords{};
  return records;
}

Result<StoredBatch> decode_stored_batch(const record::BatchView& batch) {
  StoredBatch stored{.base = Offset{batch.base_offset()},
                     .end = Offset{batch.next_offset()},
                     .epoch = Epoch{batch.leader_epoch()},
                     .checksum = batch.crc(),
                     .written = WallTime{batch.max_timestamp()}};
  TRY(stored.records, decode_records(batch));
  if (!batch.is_control()) return stored;
  TRY(auto control, raft::decode_control_batch(batch));
  stored.begins_epoch = control.leader_change.has_value();
  stored.voters = std::move(control.voters);
  return stored;
}

void add_stored_batch(StoredLog& log, StoredBatch batch) {
  if (batch.end > log.survey.end.offset) return log.after_damage.push_back(std::move(batch));
  // A snapshot covers each hole before the end.
  if (!log.batches.empty() && log.batches.back().end != batch.base) log.batches.clear();
  const auto& snapshot = log.survey.snapshot;
  if (!log.batches.empty()) {
    const StoredBatch& previous = log.batches.back();
    batch.is_from_recovery =
        previous.epoch == batch.epoch ? previous.is_from_recovery : has_recovery_between(previous.epoch, batch.epoch);
  } else if (snapshot && snapshot->offset == batch.base) {
    batch.is_from_recovery = has_recovery_between(snapshot->epoch, batch.epoch);
  }
  log.batches.push_back(std::move(batch));
}

Result<void> read_stored_segment(io::FileSystem& files, const std::string& path, int64_t base, StoredLog& log) {
  TRY(const auto file, files.open(path, io::OpenMode::read_only));
  TRY(const uint64_t size, file->size());
  log::SegmentScanner scanner(*file, 0, size, base, base, INT64_MAX, log::ScanDepth::checksums);
  for (;;) {
    TRY(const auto batch, scanner.next());
    if (!batch) return {};
    auto stored = decode_stored_batch(*batch);
    if (!stored) return fail(stored.error(), "{}: offset {}: {}", path, batch->base_offset(), stored.error().message);
    add_stored_batch(log, std::move(*stored));
  }
}

Result<image::Replay> replay_snapshot(io::FileSystem& files, const std::string& folder, log::SnapshotId id) {
  image::Replay replay;
  TRY(const auto reader, log::SnapshotReader::open(files, folder, id));
  for (;;) {
    TRY(const auto batch, reader->next());
    if (!batch) return replay;
    TRY(const auto records, decode_records(*batch));
    for (const auto& record : records) TRY_VOID(replay.apply(record, Offset{id.end_offset - 1}));
  }
}

Result<image::Image> replay_batches(image::Replay replay, std::span<const StoredBatch> batches, Offset end) {
  for (const StoredBatch& batch : batches) {
    if (batch.base >= end) break;
    Offset offset = batch.base;
    for (const auto& record : batch.records) TRY_VOID(replay.apply(record, std::exchange(offset, offset + 1)));
  }
  return replay.stable();
}

}  // namespace

std::span<const StoredBatch> StoredLog::tail(Offset from) const {
  return {std::ranges::upper_bound(batches, from, {}, &StoredBatch::end), batches.end()};
}

Result<StoredLog> read_stored_log(io::FileSystem& files, const Survey& survey) {
  StoredLog log{.survey = survey};
  TRY(const auto entries, files.list(survey.folder));
  for (const auto& entry : entries) {
    const auto base = log::parse_segment_file_name(entry.name);
    if (!base || entry.name != log::segment_file_name(*base, log::log_suffix)) continue;
    TRY_VOID(read_stored_segment(files, io::join(survey.folder, entry.name), *base, log));
  }
  if (!log.batches.empty() && log.batches.back().end != survey.end.offset) log.batches.clear();
  if (const auto recorded = AcknowledgedFile(files, survey.folder, committed_name).read(); recorded && *recorded)
    log.committed = std::max((*recorded)->position.offset, survey.snapshot.value_or(raft::SnapshotId{}).offset);
  if (survey.lacks_beginning()) return log;
  TRY(log.image, read_image_before(files, log, survey.end.offset));
  return log;
}

Result<image::Image> read_image_before(io::FileSystem& files, const StoredLog& log, Offset end) {
  TRY(auto snapshots, log::list_snapshots(files, log.survey.folder));
  for (; !snapshots.empty(); snapshots.pop_back()) {
    const Offset covered{snapshots.back().end_offset};
    if (covered.value == 0 || covered > end || (covered < end && covered < log.start())) continue;
    if (auto replay = replay_snapshot(files, log.survey.folder, snapshots.back()))
      return replay_batches(std::move(*replay), log.tail(covered), end);
  }
  if (log.start().value == 0) return replay_batches({}, log.batches, end);
  return fail(ErrorCode::KAFKA_STORAGE_ERROR, "{}: no whole snapshot has the metadata before offset {}",
              log.survey.folder, end);
}

}  // namespace castellan::quorum
