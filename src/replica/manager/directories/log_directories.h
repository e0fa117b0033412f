// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The directories of log.dirs as the broker sees them: which are there, which have failed, which holds the fewest
// partitions, and their checkpoint files. A directory that fails goes offline with its reason; the node goes on as long
// as one is left.
//
// Owner: LogManager. One loop.

#pragma once

#include <memory>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "log/directory/directory.h"
#include "replica/manager/directories/sync_times.h"

namespace castellan::io {
class FileSystemSync;
}

namespace castellan::store {

struct Context;

class LogDirectories {
 public:
  struct Directory {
    std::string path;                          // as the configuration has it
    std::string absolute_path;                 // as clients are told
    DirectoryId id;                            // zero when meta.properties could not be read
    std::unique_ptr<log::LogDirectory> state;  // none: offline
    std::shared_ptr<io::FileSystemSync> file_system;  // there with `state`
    std::string offline_reason;
    size_t partitions = 0;
    SyncTimes sync_times;
    MonotonicTime full_until{INT64_MIN};  // shortly after the last write that found no space

    bool online() const { return state != nullptr; }
  };

  explicit LogDirectories(Context& context) : context_(context) {}

  // Reads every directory. One that cannot be read is offline.
  void open();

  std::vector<std::unique_ptr<Directory>>& all() { return directories_; }
  Directory* by_id(DirectoryId id);
  Directory* by_path(std::string_view path);
  // By either spelling.
  Directory* named_by_client(std::string_view path);
  // For a new partition: the online one with the fewest, a cordoned one only when there is no other; none when all are offline.
  Directory* roomiest();
  // For a replica that the balancer adds, which may be large: the online, uncordoned one with the most free bytes, or none.
  Directory* emptiest();
  std::vector<DirectoryId> online_ids() const;   // sorted
  std::vector<DirectoryId> offline_ids() const;  // sorted, those whose id is known
  std::vector<DirectoryId> cordoned_ids() const; // sorted, those whose id is known
  bool is_cordoned(const Directory& directory) const;
  // Of the clean stop before this start; -1 when any directory was not stopped cleanly, or not by the same broker epoch.
  int64_t previous_broker_epoch() const { return previous_broker_epoch_; }

  // A write has found no space lately, or almost none is left.
  bool is_full(const Directory& directory) const;
  bool has_space(const Directory& directory) const;  // by the file system alone
  // Changes of the loops wait for its disk (system/io/write_behind_files.h). These three run on any reactor.
  bool is_behind(std::string_view path) const;
  bool is_any_behind() const;
  bool hangs(std::string_view path) const;  // for longer than replica.lag.time.max.ms
  // What partitions may still write. None if the file system does not tell.
  std::optional<uint64_t> room(const Directory& directory) const;

  void set_offline(Directory& directory, const std::string& reason);

 private:
  std::vector<DirectoryId> ids_of(const std::function<bool(const Directory&)>& which) const;

  Context& context_;
  std::vector<std::unique_ptr<Directory>> directories_;
  int64_t previous_broker_epoch_ = -1;
};

}  // namespace castellan::store
