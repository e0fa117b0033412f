// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The folder of one open log: its path, whether its names are synced, the files that wait for their removal, and the
// lines for the operator.
//
// Owner: LogParts, on the log's thread. A FolderSync may run on any thread. Errors are the disk's.

#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "common/base/time.h"
#include "system/io/file.h"

namespace castellan::log {

// An empty file in a partition's folder. The next open writes the unsynced bytes again, also in another process.
inline constexpr std::string_view failed_sync_mark = "castellan.sync-failed";

// Files that have left a log, and when they may be removed.
struct PendingRemoval {
  WallTime due;
  std::vector<std::string> paths;
};

// A line for the operator about what a log found or did. The log's owner prints it.
struct Notice {
  enum class Level { debug, info, warning, error } level = Level::info;
  std::string text;
};

// Syncs some files of a folder, and then the folder if `includes_folder` is set.
class FolderSync {
 public:
  // Afterwards `files` has those whose sync has not begun for lack of a descriptor.
  Result<void> run();
  const std::string& directory() const { return directory_; }

  std::vector<std::shared_ptr<io::File>> files;
  bool includes_folder = false;

 private:
  friend class LogFolder;
  io::FileSystem* file_system_ = nullptr;
  std::string directory_;
  std::shared_ptr<std::atomic<bool>> has_failed_;
  bool marks_failure_ = false;
};

class LogFolder {
 public:
  LogFolder(io::FileSystem& files, std::string directory, bool is_partition)
      : files_(files), directory_(std::move(directory)), is_partition_(is_partition) {}

  io::FileSystem& files() const { return files_; }
  const std::string& directory() const { return directory_; }
  std::string path(std::string_view name) const { return io::join(directory_, name); }
  // See LogConfig::is_partition.
  bool is_partition() const { return is_partition_; }

  // The next flush syncs the folder.
  void note_changed_names() { has_changed_names_ = true; }
  bool take_changed_names() { return std::exchange(has_changed_names_, false); }
  // The next flush syncs these files too.
  void keep_unsynced_files(std::span<const std::shared_ptr<io::File>> files);
  std::vector<std::shared_ptr<io::File>> take_unsynced_files() { return std::exchange(unsynced_files_, {}); }
  FolderSync make_sync() const;
  // A later sync proves nothing then: Linux has marked the pages as clean.
  bool sync_failed() const { return *sync_failed_; }

  // Renames the file to .deleted and adds it to `removal`. Without a `removal` the file is removed at once.
  Result<void> retire(const std::string& file, PendingRemoval* removal);
  void remove_later(PendingRemoval removal);
  // Removes the files whose delay has passed.
  void remove_deleted_files(WallTime now);
  // The caller removes the files instead.
  std::vector<PendingRemoval> take_removals() { return std::exchange(removals_, {}); }
  // The paths of files with truncated committed records, each once (log/truncated_files.h).
  void note_kept_file(std::string_view name) { kept_files_.push_back(path(name)); }
  std::vector<std::string> take_kept_files() { return std::exchange(kept_files_, {}); }

  void notice(Notice::Level level, std::string text) { notices_.push_back({level, std::move(text)}); }
  std::vector<Notice> take_notices() { return std::exchange(notices_, {}); }

 private:
  io::FileSystem& files_;
  std::string directory_;
  bool is_partition_;
  bool has_changed_names_ = false;
  std::shared_ptr<std::atomic<bool>> sync_failed_ = std::make_shared<std::atomic<bool>>(false);
  std::vector<PendingRemoval> removals_;
  std::vector<std::string> kept_files_;
  std::vector<std::shared_ptr<io::File>> unsynced_files_;
  std::vector<Notice> notices_;
};

}  // namespace castellan::log
