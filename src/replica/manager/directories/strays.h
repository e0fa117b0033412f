// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Folders of partitions that this broker does not have. Each is renamed to NAME.<id>-stray. It is removed after
// log.segment.delete.delay.ms if the metadata log shows that its replica was deleted (deleted_replicas.h). Any other
// stray is kept for the operator, also at later starts, unless its replica returns (LogManager::take_back_stray).
//
// Owner: LogManager. Reactor 0.

#pragma once

#include <map>

#include "common/base/topic_partition.h"
#include "replica/manager/directories/file_remover.h"
#include "replica/manager/directories/kept_records.h"
#include "replica/manager/directories/log_directories.h"

namespace castellan::store {

class Strays {
 public:
  struct Found {
    std::string path;
    bool has_lost_history = false;
    bool is_superseded = false;
    bool was_reassigned = false;  // This broker has seen the partition without its replica.
  };

  Strays(Context& context, LogDirectories& directories, FileRemover& remover, KeptRecords& kept)
      : context_(context), directories_(directories), remover_(remover), kept_(kept) {}

  // Renames a live folder. The caller syncs the directory.
  void set_aside(LogDirectories::Directory& directory, const log::TopicPartition& name, const std::string& why);
  // A folder that has the suffix already.
  void add(const LogDirectories::Directory& directory, const log::TopicPartition& name, const std::string& path);
  // Returns the strays that have this name and topic id, in the online directories.
  std::vector<Found> find(const log::TopicPartition& name, TopicId topic) const;
  // Records in those strays that a later log of the replica has replaced them. A failure is logged.
  void supersede(const log::TopicPartition& name, TopicId topic);
  // Gives a stray the name of a live folder in its directory. The caller syncs that directory.
  Result<void> take_back(const std::string& path, const std::string& live_path);
  // Looks for the deletion of those that are new since the last call. The image must be current.
  void examine();
  // Those whose removal is decided do not wait any longer.
  void remove_now(const std::string& directory);

  // Without those that the operator has removed.
  size_t count() const;

 private:
  struct Stray {
    std::string directory;
    log::TopicPartition name;
    TopicId topic;
    bool is_deleted = false;
    bool was_reassigned = false;
  };
  bool may_be_deleted(const TopicIdPartition& id) const;
  void on_examined(const std::string& path, bool is_deleted);
  void remove(const std::string& path);

  Context& context_;
  LogDirectories& directories_;
  FileRemover& remover_;
  KeptRecords& kept_;
  std::map<std::string, Stray> strays_;  // by path
  std::vector<std::string> unexamined_;
};

}  // namespace castellan::store
