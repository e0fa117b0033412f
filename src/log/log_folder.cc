// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/log_folder.h"

#include <algorithm>

#include "common/base/planted_fault.h"
#include "log/segment.h"

namespace castellan::log {

Result<void> FolderSync::run() {
  const auto all = std::exchange(files, {});
  auto next = all.begin();
  auto synced = [&]() -> Result<void> {
    for (; next != all.end(); ++next) TRY_VOID((*next)->sync());
    return includes_folder ? file_system_->sync_directory(directory_) : Result<void>{};
  }();
  // Without a descriptor a sync has not begun. One that has found damage has not failed (system/io/open_file_cache.h).
  if (!synced && (io::is_too_many_open_files(synced.error()) || synced.error().code == ErrorCode::CORRUPT_MESSAGE)) {
    files.assign(next, all.end());
    return synced;
  }
  if (synced || planted(Fault::failed_sync_trusted)) return synced;
  *has_failed_ = true;
  if (!marks_failure_ || file_system_->open(io::join(directory_, failed_sync_mark), io::OpenMode::create))
    return synced;
  // Without the mark the next process would take the page cache for the disk, so the cache forgets what a broken disk
  // lacks. After a lack of space it keeps the bytes, because this process can still save those records.
  if (!io::is_no_space(synced.error())) {
    for (const auto& file : all) file->forget_cached(0);
  }
  return synced;
}

void LogFolder::keep_unsynced_files(std::span<const std::shared_ptr<io::File>> files) {
  for (const auto& file : files) {
    // Each flush adds its segments again.
    if (!std::ranges::contains(unsynced_files_, file)) unsynced_files_.push_back(file);
  }
}

FolderSync LogFolder::make_sync() const {
  FolderSync sync;
  sync.file_system_ = &files_;
  sync.directory_ = directory_;
  sync.has_failed_ = sync_failed_;
  sync.marks_failure_ = is_partition_;
  return sync;
}

Result<void> LogFolder::retire(const std::string& file, PendingRemoval* removal) {
  if (!removal) return files_.remove(file);
  if (!files_.exists(file)) return {};
  std::string deleted = file + std::string(deleted_suffix);
  auto renamed = files_.rename(file, deleted);
  if (renamed) removal->paths.push_back(std::move(deleted));
  // A longer name may need another block of the directory.
  else if (io::is_no_space(renamed.error())) return files_.remove(file);
  return renamed;
}

void LogFolder::remove_later(PendingRemoval removal) {
  if (!removal.paths.empty()) removals_.push_back(std::move(removal));
}

void LogFolder::remove_deleted_files(WallTime now) {
  std::erase_if(removals_, [&](const PendingRemoval& removal) {
    if (now < removal.due) return false;
    for (const std::string& file : removal.paths) {
      if (const auto removed = files_.remove(file); !removed)
        notice(Notice::Level::warning, removed.error().message + "; it is removed at the next start");
    }
    return true;
  });
}

}  // namespace castellan::log
