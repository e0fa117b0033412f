// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The log directories of a broker, and which folder in them is whose. It finds, makes and deletes the folders of
// partitions, and keeps each directory's checkpoints true. It reads a Partition, but never changes one: that is for
// ReplicaManager. Apache Kafka's counterpart has the same name.
//
//   TRY(const Placement found, logs.find_folder(partition, assigned));
//   if (found.directory) TRY_VOID(logs.prepare_to_open(partition, *found.directory));
//
// Owner: ReplicaManager. Reactor 0.

#pragma once

#include <map>
#include <set>

#include "replica/manager/directories/checkpoints.h"
#include "replica/manager/directories/file_remover.h"
#include "replica/manager/directories/journals.h"
#include "replica/manager/directories/log_directories.h"
#include "replica/manager/directories/new_folders.h"
#include "replica/manager/directories/strays.h"
#include "replica/manager/directories/write_back.h"
#include "replica/manager/partitions/partition.h"

namespace castellan::store {

class LogManager {
 public:
  using Directory = LogDirectories::Directory;
  // It gets each error of work that belongs to no single partition, a lack of space or descriptors too.
  using OnFailed = std::function<void(Directory& directory, const Error& error)>;
  LogManager(Context& context, OnFailed on_failed);

  // Reads every directory and its journal. Returns an error when none is left.
  Result<void> open();

  LogDirectories& directories() { return directories_; }
  const LogDirectories& directories() const { return directories_; }
  Checkpoints& checkpoints() { return checkpoints_; }
  FileRemover& file_remover() { return remover_; }
  Journals& journals() { return journals_; }
  KeptRecords& kept_records() { return kept_; }
  Strays& strays() { return strays_; }
  WriteBack& write_back() { return write_back_; }

  // --- at the start (log_manager_start.cc)
  // A folder that belongs to no partition of this broker is set aside, and one that is marked as deleted is removed.
  void look_at_folder(const std::string& directory, const log::PartitionFolder& folder);
  // Forgets the folders and the checkpoint entries of partitions that went while this node was down.
  void forget_departed(const std::function<const Partition*(const TopicIdPartition&)>& hosted);
  // An earlier process had begun to copy these partitions to those directories.
  const std::map<log::TopicPartition, std::string>& unfinished_moves() const { return unfinished_moves_; }

  // --- finding and making folders (log_manager_folders.cc)
  struct Placement {
    Directory* directory = nullptr;
    std::string refusal;  // why the partition must stay offline, if it must
    // The folder's entries, if it is the only one and has the right topic id. They spare the open many file operations.
    std::vector<io::DirectoryEntry> listing;
  };
  // `assigned` is what the metadata says. The result is empty if no online directory has a folder.
  Result<Placement> find_folder(const Partition& partition, DirectoryId assigned);
  // For a new folder. `old`: the partition was in the metadata before this process started.
  Placement choose_directory(const Partition& partition, DirectoryId assigned, bool old);
  // For a replica that this broker does not have yet. It is not kept over a restart.
  void prefer_directory(log::TopicPartition name, std::string path);
  // Writes the folder's topic id again if it is lost.
  Result<void> restore_topic_id(const Partition& partition, const Directory& directory);
  // Forgets what the checkpoints say of an earlier partition of that name.
  Result<void> prepare_to_open(const Partition& partition, Directory& directory);
  Result<std::unique_ptr<log::Log>> create_log(const Partition& partition, Directory& directory, FolderState state,
                                               const log::LogConfig& config);
  // Undoes a create_log that has failed. False if the folder stays.
  bool remove_new_folder(const Partition& partition, Directory& directory);
  // Before the first append, it starts to put the folder on disk. While the checkpoints still describe an earlier
  // partition of that name it returns NOT_LEADER_OR_FOLLOWER, or the error of the last attempt to write them.
  Result<void> seal_folder(const Partition& partition);

  // --- checkpoints
  // The files that must be written before the next append (Checkpoints::File). None while that write fails: the append
  // then returns its error.
  unsigned checkpoints_before_append(const Partition& partition);
  // For a log that has lost its end. Returns the files that claim more than it has.
  unsigned lower_checkpoints(const Partition& partition);
  // Has the log compacted again from `offset`. False if it has no checkpoint; otherwise `stored` is called later.
  bool lower_cleaner_checkpoint(const Partition& partition, int64_t offset, Checkpoints::Stored stored);
  // Starts to remove these names from the checkpoints. Returns how many writes will each call `ended`.
  size_t purge(const std::vector<log::TopicPartition>& names, const Checkpoints::Stored& ended);
  // After all logs of the directory are closed. With an epoch it records a clean shutdown, unless a write fails.
  void close(Directory& directory, std::optional<int64_t> broker_epoch);

  // --- deleting (log_manager_deletion.cc). `bytes` is the size of the log, for FileRemover::pending_bytes.
  // `may_be_anywhere`: the partition was offline, and perhaps was never opened.
  void delete_folders(const Partition& partition, bool may_be_anywhere, int64_t bytes = 0);
  // Makes strays of the partition's folders instead. `why` completes a sentence about a folder.
  void set_folders_aside(const Partition& partition, const std::string& why);
  Result<void> delete_folder(const Partition& partition, Directory& directory, int64_t bytes = 0);
  void remove_later(const Directory& directory, std::vector<std::string> paths, int64_t delay_ms, int64_t bytes = 0);
  // Nothing that is to be removed from that directory waits any longer.
  void make_room(const Directory& directory);
  // Starts one sync for all folders that were renamed since the last call.
  void sync_renamed();

 private:
  // An operator may have moved the folder to `directory`. Its checkpoint entries then follow it.
  void carry_entries_over(const Partition& partition, Directory& directory);
  void set_aside(Directory& directory, const log::TopicPartition& name, const std::string& why);
  // The folder becomes a stray that has only its truncated committed records.
  Result<void> reduce_to_kept_records(const Partition& partition, Directory& directory, int64_t bytes);
  Result<void> remove_folder(const Partition& partition, Directory& directory, int64_t bytes);
  // Takes those out of `found` that a crash has left as a move's copy beside the original.
  Result<void> drop_incomplete_copies(const Partition& partition, DirectoryId assigned, std::vector<Directory*>& found);
  // The copy of a move takes the place of a folder that is gone. False when it is not that.
  bool promote(Directory& directory, const log::PartitionFolder& future);

  Context& context_;
  OnFailed on_failed_;
  LogDirectories directories_;
  Checkpoints checkpoints_;
  Journals journals_;
  FileRemover remover_;
  KeptRecords kept_;
  Strays strays_;
  NewFolders new_folders_;
  WriteBack write_back_;
  std::map<log::TopicPartition, std::string> unfinished_moves_;
  std::map<log::TopicPartition, std::string> preferred_directories_;
  std::set<std::string> renamed_in_;  // directories to sync
};

}  // namespace castellan::store
