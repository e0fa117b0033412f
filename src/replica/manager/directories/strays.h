// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Folders that no replica of this broker uses. Each is renamed to NAME.<id>-stray. It is removed after
// log.segment.delete.delay.ms if the metadata log shows that its topic was deleted (removed_topics.h). Any other stray
// stays until an operator removes or adopts it.
//
// Owner: LogManager. Reactor 0. An error of the disk is logged, and leaves the folder as it is.

#pragma once

#include <map>
#include <set>

#include "replica/manager/directories/file_remover.h"
#include "replica/manager/directories/kept_records.h"
#include "replica/manager/directories/log_directories.h"

namespace castellan::store {

class Strays {
 public:
  Strays(Context& context, LogDirectories& directories, FileRemover& remover, KeptRecords& kept)
      : context_(context), directories_(directories), remover_(remover), kept_(kept) {}

  // Renames a live folder. The caller syncs the directory.
  // Returns its new path, or nothing if the rename has failed.
  std::optional<std::string> set_aside(LogDirectories::Directory& directory, const log::TopicPartition& name,
                                       const std::string& why);
  // Records a folder that has the suffix already.
  void add(const LogDirectories::Directory& directory, const log::TopicPartition& name, const std::string& path);
  // Returns the paths of those in the online directories that have this name and topic id, and may have records.
  std::vector<std::string> find_with_records(const log::TopicPartition& name, TopicId topic) const;
  // Looks for the deletion of each topic that is new here or has left the image. The image must be current.
  void examine();
  // Removes without further delay those of that directory whose removal is decided.
  void remove_now(const std::string& directory);

  // Returns their number, without those that the operator has removed.
  size_t count() const;

 private:
  struct Stray {
    std::string directory;
    log::TopicPartition name;
    bool is_deleted = false;
  };
  using PathsByTopic = std::map<TopicId, std::vector<std::string>>;
  void on_topic_deleted(const std::string& path);
  void remove(const std::string& path);

  Context& context_;
  LogDirectories& directories_;
  FileRemover& remover_;
  KeptRecords& kept_;
  std::map<std::string, Stray> strays_;  // by path
  std::vector<std::string> unexamined_;
  PathsByTopic of_existing_topics_;
};

}  // namespace castellan::store
