// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/truncation.h"

#include <tuple>

#include "common/base/parse_number.h"
#include "log/segment.h"

namespace castellan::log {

namespace {

constexpr std::chrono::hours truncated_files_kept_for{72};
constexpr uint64_t truncated_copy_block_bytes = 1 << 20;

std::string truncated_file_name(int64_t offset, WallTime now) {
  return segment_file_name(offset, fmt::format(".{}{}", now.milliseconds, truncated_suffix));
}

// Returns false if the bytes are only zeros, as those of a preallocated segment are.
Result<bool> copy_tail(Segment& segment, uint64_t position, io::FileSystem& files, const std::string& path) {
  TRY(const auto source, segment.file());
  std::unique_ptr<io::File> copy;
  Bytes block;
  for (uint64_t written = 0; position < segment.size(); position += block.size()) {
    block.resize(std::min(truncated_copy_block_bytes, segment.size() - position));
    TRY_VOID(source->read_at(position, block));
    if (!copy && std::ranges::all_of(block, [](uint8_t byte) { return byte == 0; })) continue;
    if (!copy) {
      TRY(copy, files.open(path, io::OpenMode::create));
    }
    TRY_VOID(copy->write_at(std::exchange(written, written + block.size()), block));
  }
  if (copy) TRY_VOID(copy->sync());
  return copy != nullptr;
}

// The truncation goes on whether the bytes could be kept or not.
void report_kept(LogFolder& folder, const Segment& segment, const std::string& name, const Result<void>& kept) {
  if (!kept) {
    std::ignore = folder.files().remove(folder.path(name));
    return folder.notice(Notice::Level::warning, fmt::format("the truncated bytes of {} are not kept: {}",
                                                             segment.path(), kept.error().message));
  }
  folder.notice(Notice::Level::info, fmt::format("the truncated bytes of {} are kept in {} for {} hours",
                                                 segment.path(), name, truncated_files_kept_for.count()));
  remove_truncated_file_later(folder, name);
}

}  // namespace

void remove_truncated_file_later(LogFolder& folder, const std::string& name) {
  const size_t time_begin = name.find('.') + 1;
  const auto time = parse_number<int64_t>(name.substr(time_begin, name.find('.', time_begin) - time_begin));
  if (time && *time < INT64_MAX / 2)
    folder.remove_later({WallTime{*time} + truncated_files_kept_for, {folder.path(name)}});
}

Result<void> remove_later_segments(LogParts& log, const Truncation& truncation) {
  SegmentSet& segments = log.segments;
  TRY_VOID(log.manifest.truncate(truncation.segment->first));
  PendingRemoval removal;
  while (segments.is_sealed(truncation.segment)) {
    const Segment& last = segments.active();
    if (truncation.keeps_from && last.size() > 0) {
      const std::string name = truncated_file_name(last.base_offset(), *truncation.keeps_from);
      report_kept(log.folder, last, name, log.folder.files().rename(last.path(), log.folder.path(name)));
    }
    TRY_VOID(segments.remove(segments.last(), log.folder.is_partition() ? &removal : nullptr));
    log.has_unsynced_truncation = log.folder.is_partition();
  }
  log.folder.remove_later(std::move(removal));
  return {};
}

Result<void> truncate_segment(LogParts& log, const Truncation& truncation) {
  Segment& segment = *truncation.segment->second;
  if (truncation.position >= segment.size()) return {};
  if (truncation.keeps_from) {
    const std::string name = truncated_file_name(truncation.offset, *truncation.keeps_from);
    const auto copied = copy_tail(segment, truncation.position, log.folder.files(), log.folder.path(name));
    if (!copied) report_kept(log.folder, segment, name, unexpected(copied.error()));
    else if (*copied) report_kept(log.folder, segment, name, {});
  }
  log.has_unsynced_truncation = log.folder.is_partition();
  return segment.truncate(truncation.position, truncation.offset);
}

Result<void> sync_truncation(LogParts& log) {
  if (!log.has_unsynced_truncation) return {};
  FolderSync sync = log.folder.make_sync();
  TRY_VOID(log.segments.active().files_to_sync(sync.files, false));
  sync.includes_folder = true;
  auto synced = sync.run();
  if (synced) log.has_unsynced_truncation = false;
  // The next open reads the unsynced bytes, and so finds the damage that the sync has met.
  if (!synced && synced.error().code == ErrorCode::CORRUPT_MESSAGE)
    return log.or_fail(fail(ErrorCode::KAFKA_STORAGE_ERROR, synced.error().cause, "{}", synced.error().message));
  return log.folder.sync_failed() ? log.or_fail(std::move(synced)) : synced;
}

}  // namespace castellan::log
