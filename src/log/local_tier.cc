// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/local_tier.h"

#include <ranges>

#include "common/base/check.h"
#include "log/recovery/producer_replay.h"
#include "log/segment.h"

namespace castellan::log {

namespace {

std::string file_in(const std::string& directory, int64_t offset, std::string_view suffix) {
  return io::join(directory, segment_file_name(offset, suffix));
}

// Returns nothing if the file is missing or damaged. No producer expires here: each reader has its own limit.
Result<std::optional<Bytes>> load_snapshot_file(const io::FileSystem& files, const std::string& path,
                                                ProducerStates& producers) {
  auto bytes = files.read_file(path, max_snapshot_bytes);
  if (!bytes && !io::is_not_found(bytes.error())) return unexpected(std::move(bytes).error());
  if (bytes && producers.decode_snapshot(*bytes, 0, INT64_MAX)) return std::move(*bytes);
  producers.clear();
  return std::nullopt;
}

// After a failed sync the kernel takes the pages for clean, so they are written again. A full disk may refuse that
// write and must still be able to delete segments. The result then says whether the disk has the bytes.
Result<bool> sync_again(io::File& file, BytesView bytes) {
  const auto written = file.write_at(0, bytes);
  if (!written && !io::is_no_space(written.error())) return unexpected(written.error());
  TRY_VOID(file.sync());
  if (written) return true;
  file.forget_cached(0);
  Bytes on_disk(bytes.size());
  TRY(const size_t size, file.read_at(0, on_disk));
  return size == bytes.size() && std::ranges::equal(on_disk, bytes);
}

// Nothing repairs damage below the log start, and it may hide a marker. The replay therefore begins again behind it,
// and knows at least as much as a new replica.
Result<void> replay_sealed_segment(const io::File& file, const SegmentInfo& segment, int64_t log_start,
                                   ProducerStates& producers) {
  SegmentScanner scanner(file, 0, segment.size, segment.base_offset, segment.base_offset, segment.end_offset,
                         ScanDepth::checksums);
  for (;;) {
    const size_t passed = scanner.bad().size();
    TRY(const auto batch, scanner.next());
    if (scanner.bad().size() > passed) {
      if ((batch ? batch->base_offset() : segment.end_offset) > log_start)
        return fail(ErrorCode::CORRUPT_MESSAGE, "{} is damaged: {}", file.path(), scanner.bad().back().reason);
      producers.clear();
    }
    if (!batch) return {};
    replay_batch(producers, *batch);
  }
}

LeaderEpochCache epochs_of(const RemotePrefix& prefix) {
  auto epochs = LeaderEpochCache::of(prefix.epochs, prefix.end_offset);
  epochs.truncate_from_start(prefix.log_start);
  return epochs;
}

}  // namespace

Result<SnapshotTask::Snapshot> SnapshotTask::run() const {
  ProducerStates producers;
  const std::string path = file_in(directory, offset, snapshot_suffix);
  // It is opened first, so that the write below cannot reach a file that has replaced the one that was read.
  const auto own = files.open(path, io::OpenMode::read_write);
  TRY(auto stored, load_snapshot_file(files, path, producers));
  if (stored) {
    if (!own) return unexpected(own.error());
    TRY(const bool is_on_disk, sync_again(**own, *stored));
    TRY_VOID(files.sync_directory(directory));
    return Snapshot{.bytes = std::move(*stored), .was_rebuilt = !is_on_disk};
  }
  auto from = earlier.end();
  while (from != earlier.begin() && !stored) {
    --from;
    TRY(stored, load_snapshot_file(files, file_in(directory, from->base_offset, snapshot_suffix), producers));
  }
  for (const SegmentInfo& segment : std::ranges::subrange(from, earlier.end())) {
    TRY(const auto file, files.open(file_in(directory, segment.base_offset, log_suffix), io::OpenMode::read_only));
    TRY_VOID(replay_sealed_segment(*file, segment, log_start, producers));
  }
  return Snapshot{.bytes = producers.encode_snapshot(), .was_rebuilt = true};
}

Result<void> LocalTier::delete_below(int64_t base_offset, WallTime now) {
  TRY_VOID(log_.usable());
  CHECK(log_.config.is_tiered && log_.segments.contains(base_offset) && base_offset <= log_.high_watermark,
        "{}: offset {} cannot be the local start", log_.folder.directory(), base_offset);
  if (base_offset > start_offset()) {
    log_.remote_start = log_.log_start_offset();
    log_.segments.set_start_offset(base_offset);
  }
  log_.is_unchanged_since_clean_stop = false;
  return remove_segments_below(log_, base_offset, now);
}

// A mark at the base offset itself would declare that segment repaired.
Result<void> LocalTier::request_rescan(int64_t base_offset) {
  const std::string mark = file_in(log_.folder.directory(), base_offset - 1, rescan_suffix);
  TRY_VOID(log_.folder.files().open(mark, io::OpenMode::create));
  return {};
}

SnapshotTask LocalTier::begin_snapshot(int64_t base_offset) const {
  SnapshotTask task{.files = log_.folder.files(),
                    .directory = log_.folder.directory(),
                    .offset = base_offset,
                    .log_start = log_.log_start_offset()};
  for (auto at = log_.segments.begin(); at != log_.segments.end() && at->first < base_offset; ++at)
    task.earlier.push_back({at->first, log_.segments.end_of(at), at->second->size()});
  return task;
}

Result<void> LocalTier::store_snapshot(int64_t base_offset, BytesView bytes) {
  // A postponed write would truncate the file later, when no batches are left to derive it from.
  TRY_VOID(log_.snapshots.remove(base_offset));
  return log_.folder.files().replace_file(file_in(log_.folder.directory(), base_offset, snapshot_suffix), bytes,
                                          ".deleted", false);
}

void LocalTier::restore_epochs(std::span<const EpochEntry> epochs) {
  const std::vector<EpochEntry> known = log_.epochs.cache().entries();
  const int64_t end = known.empty() ? start_offset() : known.front().start_offset;
  LeaderEpochCache all =
      epochs_of({.log_start = log_.log_start_offset(), .end_offset = end, .epochs = {epochs.begin(), epochs.end()}});
  for (const EpochEntry& entry : known) {
    if (!all.latest() || all.latest()->epoch != entry.epoch) all.assign(entry.epoch, entry.start_offset);
  }
  log_.epochs.replace(std::move(all));
  log_.is_unchanged_since_clean_stop = false;
}

Result<std::optional<RemotePrefix>> LocalTier::remote_prefix() const {
  if (!has_remote_prefix()) return std::nullopt;
  ProducerStates producers;
  const std::string path = file_in(log_.folder.directory(), start_offset(), snapshot_suffix);
  TRY(auto snapshot, load_snapshot_file(log_.folder.files(), path, producers));
  return RemotePrefix{.log_start = log_.log_start_offset(),
                      .end_offset = start_offset(),
                      .epochs = log_.epochs.cache().entries(),
                      .producer_snapshot = std::move(snapshot).value_or(Bytes())};
}

Result<void> LocalTier::adopt(const RemotePrefix& prefix, WallTime now) {
  CHECK(log_.segments.first_offset() == prefix.end_offset && log_.segments.end_offset() == prefix.end_offset);
  log_.remote_start = prefix.log_start;
  log_.epochs.replace(epochs_of(prefix));
  if (prefix.producer_snapshot.empty()) return {};
  TRY_VOID(log_.producers.decode_snapshot(prefix.producer_snapshot, now.milliseconds,
                                          log_.config.producer_id_expiration_ms));
  return log_.snapshots.take(prefix.end_offset, log_.producers);
}

// Before the rename, an open removes the snapshot and the epochs, because they lie behind the end of the log.
Result<void> install_remote_prefix(io::FileSystem& files, const std::string& directory, const RemotePrefix& prefix) {
  if (!prefix.producer_snapshot.empty()) {
    TRY_VOID(ProducerStates().decode_snapshot(prefix.producer_snapshot, 0, INT64_MAX));
    const std::string path = file_in(directory, prefix.end_offset, snapshot_suffix);
    TRY_VOID(files.replace_file(path, prefix.producer_snapshot, ".deleted"));
  }
  for (const std::string_view suffix : {index_suffix, time_index_suffix})
    TRY_VOID(files.remove(file_in(directory, prefix.log_start, suffix)));
  TRY_VOID(epochs_of(prefix).write(files, io::join(directory, leader_epochs_name), true));
  TRY_VOID(files.rename(file_in(directory, prefix.log_start, log_suffix),
                        file_in(directory, prefix.end_offset, log_suffix)));
  return files.sync_directory(directory);
}

}  // namespace castellan::log
