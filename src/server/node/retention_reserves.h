// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Local retention deletes an uploaded segment only after a flush has stored the leader epochs and a producer snapshot.
// This file system keeps space for the files of such a flush in each log directory, so that a volume that another
// program has filled can still be freed. It changes nothing on a node without tiered storage.
//
// Owner: Server. Any thread. Errors are those of the file system below.

#pragma once

#include <deque>
#include <set>

#include "common/config/server_config.h"
#include "system/io/reserved_files.h"

namespace castellan::node {

class RetentionReserves final : public io::ForwardingFiles {
 public:
  RetentionReserves(io::FileSystem& below, const config::ServerConfig& config);

  Result<std::unique_ptr<io::File>> open(const std::string& path, io::OpenMode mode) override {
    return files_for(path).open(path, mode);
  }
  Result<void> rename(const std::string& from, const std::string& to) override {
    return files_for(to).rename(from, to);
  }

  // Apart from the catalog, only a replica that is about to delete a segment gets space. No other one gives any back.
  void set_deletion_due(const std::string& folder, bool is_due);

 private:
  io::FileSystem& files_for(const std::string& path);

  std::vector<std::string> directories_;
  std::deque<io::ReservedFiles> reserves_;  // by directory
  std::mutex mutex_;
  std::set<std::string, std::less<>> due_folders_;
};

}  // namespace castellan::node
