// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/truncation.h"

#include <tuple>

#include "log/segment.h"

namespace castellan::log {

Result<void> remove_later_segments(LogParts& log, const Truncation& truncation) {
  SegmentSet& segments = log.segments;
  TRY_VOID(log.manifest.truncate(truncation.segment->first));
  PendingRemoval removal;
  while (segments.is_sealed(truncation.segment)) {
    TRY_VOID(keep_by_rename(log.folder, segments.active(), segments.active_offset(), truncation.keep, truncation.now));
    TRY_VOID(segments.remove(segments.last(), log.folder.is_partition() ? &removal : nullptr));
    log.has_unsynced_truncation = log.folder.is_partition();
  }
  log.folder.remove_later(std::move(removal));
  return {};
}

Result<int64_t> truncate_segment(LogParts& log, const Truncation& truncation) {
  const auto& [at, position, offset, keep, now] = truncation;
  Segment& segment = *at->second;
  if (position >= segment.size()) return offset;
  log.has_unsynced_truncation = log.folder.is_partition();
  if (position > 0 || keep != Keep::until_removed) {
    const auto copied = keep_by_copy(log.folder, segment, position, offset, keep, now);
    if (copied) {
      TRY_VOID(segment.truncate(position, offset));
      return offset;
    }
    if (!io::is_no_space(copied.error())) return unexpected(copied.error());
  }
  // The leader has the records before `offset`.
  const int64_t end = std::min(offset, std::max(at->first, log.segments.start_offset()));
  log.recovery_point = std::min(log.recovery_point, end);
  TRY_VOID(keep_by_rename(log.folder, segment, offset, keep, now));
  TRY_VOID(segment.start_new_file());
  return end;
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
