// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One directory of log.dirs (or the metadata log directory): its lock, identity, partition folders, checkpoints and clean
// marker (doc/internals/formats/log-directory.md).
//
//   TRY(auto lock, lock_directory(files, path));            // every directory's, before anything is opened
//   TRY(auto directory, LogDirectory::open(files, path));   // reads; changes nothing
//   TRY_VOID(directory->begin());                           // takes the clean marker away: from here on a crash needs recovery
//   for (auto& folder : directory->folders()) Log::open(..., directory->open_options(folder.partition, now));
//   ... checkpoints now and then ...
//   directory->end(broker_epoch)                            // all logs were closed: marker
//
// Threads: belongs to one thread. What cannot be read but costs only time is a notice; what must not be guessed is an error.

#pragma once

#include <functional>
#include <set>

#include "log/directory/checkpoints.h"
#include "log/directory/folder_journal.h"
#include "log/directory/meta_properties.h"
#include "log/directory/topic_partition.h"
#include "log/log.h"

namespace castellan::log {

// Takes DIRECTORY/.lock, making the directory's file but not the directory. Fails at once when another process has it.
Result<std::unique_ptr<io::FileLock>> lock_directory(io::FileSystem& files, const std::string& directory);

// .kafka_cleanshutdown: the marker of a clean stop, {"version":0,"brokerEpoch":N} (KIP-966).
struct CleanShutdown {
  int64_t broker_epoch = -1;  // -1 unknown
};
Result<std::optional<CleanShutdown>> read_clean_shutdown(const io::FileSystem& files, const std::string& directory);

// Removes the clean shutdown marker and the journal of folders, unless the directory has a partition folder.
// The shell's wildcard in `rm -rf` leaves these hidden files, which describe partitions that are gone.
Result<void> forget_partitions_if_emptied(io::FileSystem& files, const std::string& directory);

class LogDirectory {
 public:
  // `path` exists. Reads everything below but no partition.
  static Result<std::unique_ptr<LogDirectory>> open(io::FileSystem& files, std::string path);

  const std::string& path() const { return path_; }
  const std::optional<MetaProperties>& meta_properties() const { return meta_properties_; }
  const std::optional<CleanShutdown>& clean_shutdown() const { return clean_shutdown_; }
  // Partition folders of all kinds, sorted by name. The metadata log's is not among them, nor is lost+found.
  const std::vector<PartitionFolder>& folders() const { return folders_; }
  std::vector<Notice> take_notices() { return std::exchange(notices_, {}); }

  // The clean marker goes.
  Result<void> begin();
  // What the checkpoints say of a partition.
  OpenOptions open_options(const TopicPartition& partition, WallTime now) const;
  std::string folder_path(const TopicPartition& partition) const { return io::join(path_, folder_name(partition)); }

  // The offsets as they stand; a write_* puts them on disk. Entries of partitions that went are the caller's to erase.
  OffsetsByPartition recovery_points, log_starts, high_watermarks, cleaned;
  Result<void> write_recovery_points() { return write(recovery_point_name, recovery_points); }
  Result<void> write_log_starts() { return write(log_start_name, log_starts); }
  Result<void> write_high_watermarks() { return write(high_watermark_name, high_watermarks); }
  // The same write as a task for another thread. Those of one file may run in any order: the newest stays.
  std::function<Result<void>()> writer(std::string_view name, OffsetsByPartition offsets);

  // The partition went: its entries go from the offsets above, and from the files with the next purge. A partition that is made under its name
  // must not find them there after a crash, so it takes no record while needs_purge says so.
  void forget(const TopicPartition& partition);
  struct Purge {
    std::vector<std::function<Result<void>()>> writes;  // for any thread
    std::map<TopicPartition, uint64_t> forgotten;
    Result<void> run() const;
  };
  // Nothing when the files have no entry that was forgotten.
  std::optional<Purge> begin_purge();
  void finish_purge(const Purge& purge);

  bool needs_purge(const TopicPartition& partition) const { return forgotten_.contains(partition); }
  // These folders were made by this node, and are on disk. The note of it is on disk with the next sync_made.
  void note_made(const std::vector<std::pair<TopicId, int32_t>>& partitions);
  // Folders that this node made and has not deleted. One that is listed but not there was lost; one that is not listed is new.
  bool made(TopicId topic_id, int32_t partition) const { return made_.contains({topic_id, partition}); }
  const std::set<std::pair<TopicId, int32_t>>& made_partitions() const { return made_; }
  // Before the folder is renamed for deletion, or when it was moved away. On disk with the next sync_made, so that many cost one sync.
  void forget_made(TopicId topic_id, int32_t partition);
  Result<void> sync_made() { return journal_->sync(); }
  // The same as a task for another thread.
  std::function<Result<void>()> made_writer() const {
    return [journal = journal_] { return journal->sync(); };
  }

  // All logs are closed and checkpoints written: a clean stop.
  Result<void> end(int64_t broker_epoch);

 private:
  LogDirectory(io::FileSystem& files, std::string path) : files_(files), path_(std::move(path)) {}
  Result<void> write(std::string_view name, const OffsetsByPartition& offsets) { return writer(name, offsets)(); }
  Result<void> read_made();

  io::FileSystem& files_;
  std::string path_;
  std::optional<MetaProperties> meta_properties_;
  std::optional<CleanShutdown> clean_shutdown_;
  std::vector<PartitionFolder> folders_;
  std::set<std::pair<TopicId, int32_t>> made_;
  std::shared_ptr<FolderJournal> journal_;
  std::map<std::string_view, std::shared_ptr<CheckpointOrder>> orders_;
  std::map<TopicPartition, uint64_t> forgotten_;  // which forgetting it was: a name may go more than once
  uint64_t last_forgetting_ = 0;
  std::vector<Notice> notices_;
};

}  // namespace castellan::log
