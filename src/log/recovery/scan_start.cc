// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/recovery/scan_start.h"

#include "common/base/crc32c.h"
#include "log/producers/producer_snapshots.h"
#include "log/segment.h"

namespace castellan::log {

namespace {

constexpr int64_t max_scan_start_interval_bytes = 16 << 20;

// The file has a checksum, these fields of 8 bytes each, and a producer snapshot. Their order is on disk.
enum ScanStartField : uint8_t {
  scan_start_version,
  scan_start_segment,
  scan_start_offset,
  scan_start_position,
  scan_start_tail_digest,
  scan_start_offset_entries,
  scan_start_time_entries,
  scan_start_largest_timestamp,
  scan_start_largest_offset,
  scan_start_aborted_entries,
  scan_start_aborted_checksum,
  scan_start_field_count,
};
using ScanStartFields = std::array<int64_t, scan_start_field_count>;
constexpr size_t scan_start_snapshot_position = sizeof(uint32_t) + sizeof(ScanStartFields);

std::string scan_start_temporary_name() { return segment_file_name(0, ".scan-start.tmp"); }

// Returns the digest of the batches from the last index entry to the place, or -1 if they do not end there.
Result<int64_t> tail_digest(Segment& segment, const ScanStart::Place& place) {
  TRY(const auto last, segment.offset_index().last());
  TRY(const auto file, segment.file());
  const int64_t base = segment.base_offset();
  SegmentScanner scanner(*file, last ? last->position : 0, place.position, base, base, INT64_MAX, ScanDepth::headers);
  uint32_t digest = 0;
  TRY_VOID(scanner.for_each([&digest](const record::BatchView& batch) { digest = extend_digest(digest, batch); }));
  return scanner.bad().empty() && scanner.next_offset() == place.offset ? int64_t{digest} : -1;
}

Bytes encode_scan_start(const ScanStartFields& fields, BytesView snapshot) {
  Bytes bytes(scan_start_snapshot_position);
  for (size_t i = 0; i < fields.size(); ++i)
    store_big_endian(bytes.data() + sizeof(uint32_t) + (i * sizeof(int64_t)), fields[i]);
  bytes.append_range(snapshot);
  store_big_endian(bytes.data(), crc32c(BytesView(bytes).subspan(sizeof(uint32_t))));
  return bytes;
}

std::optional<ScanStartFields> decode_scan_start(BytesView bytes) {
  if (bytes.size() < scan_start_snapshot_position ||
      load_big_endian<uint32_t>(bytes.data()) != crc32c(bytes.subspan(sizeof(uint32_t))))
    return std::nullopt;
  ScanStartFields fields{};
  for (size_t i = 0; i < fields.size(); ++i)
    fields[i] = load_big_endian<int64_t>(bytes.data() + sizeof(uint32_t) + (i * sizeof(int64_t)));
  return fields[scan_start_version] == 1 ? std::optional(fields) : std::nullopt;
}

}  // namespace

bool ScanStart::is_due(const Segment& active, const LogConfig& config) const {
  // Only a topic with both small segments and dense indexes gets a shorter interval.
  const int64_t interval =
      std::min(max_scan_start_interval_bytes,
               std::max(int64_t{config.segment_bytes} / 4, int64_t{config.index_interval_bytes} * 1024));
  const uint64_t from = stored_ && stored_->segment == active.base_offset() ? stored_->position : 0;
  return config.is_partition && active.size() > from + static_cast<uint64_t>(interval);
}

Result<ScanStart::Place> ScanStart::stage(Segment& active, int64_t end_offset, const ProducerStates& producers,
                                          FolderSync& sync) {
  const Place place{active.base_offset(), end_offset, active.size()};
  TRY(const int64_t digest, tail_digest(active, place));
  TRY(const size_t offset_entries, active.offset_index().file().count());
  TRY(const size_t time_entries, active.time_index().file().count());
  TRY(const TimeIndex::Entry largest, active.largest());
  TRY(const auto* aborted, active.aborted());
  const ScanStartFields fields{1,
                               place.segment,
                               place.offset,
                               static_cast<int64_t>(place.position),
                               digest,
                               static_cast<int64_t>(offset_entries),
                               static_cast<int64_t>(time_entries),
                               largest.timestamp,
                               largest.offset,
                               std::ssize(*aborted),
                               TransactionIndex::checksum(*aborted)};
  TRY(std::shared_ptr<io::File> file,
      folder_.files().open(folder_.path(scan_start_temporary_name()), io::OpenMode::create));
  TRY_VOID(file->truncate(0));
  TRY_VOID(file->write_at(0, encode_scan_start(fields, producers.encode_snapshot())));
  sync.files.push_back(std::move(file));
  return place;
}

void ScanStart::install(const Place& place) {
  // A rename that reports an error may have happened.
  stored_ = place;
  std::ignore = folder_.files().rename(folder_.path(scan_start_temporary_name()), folder_.path(scan_start_name));
  folder_.note_changed_names();
}

Result<void> ScanStart::remove_behind(int64_t end_offset) {
  if (offset() <= end_offset) return {};
  TRY_VOID(remove());
  return folder_.files().sync_directory(folder_.directory());
}

Result<void> ScanStart::remove() {
  TRY_VOID(folder_.files().remove(folder_.path(scan_start_name)));
  stored_.reset();
  folder_.note_changed_names();
  return {};
}

Result<std::optional<ScanStart::Restored>> ScanStart::restore(Segment& active, ProducerStates& producers, WallTime now,
                                                              const LogConfig& config) {
  TRY(const Bytes bytes, folder_.files().read_file(folder_.path(scan_start_name), max_snapshot_bytes));
  const auto decoded = decode_scan_start(bytes);
  if (!decoded) return std::nullopt;
  const ScanStartFields& fields = *decoded;
  const Place place{fields[scan_start_segment], fields[scan_start_offset],
                    static_cast<uint64_t>(fields[scan_start_position])};
  if (place.segment != active.base_offset() || place.position > active.size()) return std::nullopt;

  TRY(const bool has_indexes,
      active.resume_indexes(place.position, static_cast<size_t>(fields[scan_start_offset_entries]),
                            static_cast<size_t>(fields[scan_start_time_entries]),
                            {fields[scan_start_largest_timestamp], fields[scan_start_largest_offset]}));
  if (!has_indexes) return std::nullopt;
  TRY(const int64_t digest, tail_digest(active, place));
  if (digest < 0 || digest != fields[scan_start_tail_digest]) return std::nullopt;

  TRY(const auto* all_aborted, active.aborted());
  const auto count = static_cast<size_t>(fields[scan_start_aborted_entries]);
  const auto aborted = std::span(*all_aborted).first(std::min(count, all_aborted->size()));
  if (aborted.size() != count || TransactionIndex::checksum(aborted) != fields[scan_start_aborted_checksum])
    return std::nullopt;

  producers.clear();
  if (!producers.decode_snapshot(BytesView(bytes).subspan(scan_start_snapshot_position), now.milliseconds,
                                 config.producer_id_expiration_ms))
    return std::nullopt;
  stored_ = place;
  return Restored{place, {aborted.begin(), aborted.end()}};
}

}  // namespace castellan::log
