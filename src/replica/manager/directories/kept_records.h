// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The files with committed records that this broker's replicas had to truncate (log/truncated_files.h). They stay until
// an operator removes them or deletes their topic (doc/operations/runbooks/truncated-records.md).
//
// Owner: LogManager. Reactor 0. Errors are the disk's.

#pragma once

#include <set>

#include "system/io/file.h"

namespace castellan::store {

class KeptRecords {
 public:
  explicit KeptRecords(io::FileSystem& files) : files_(files) {}

  void add(std::string path) { paths_.insert(std::move(path)); }
  // The files of a folder. If it cannot be listed, they are those that its log has reported.
  std::vector<std::string> find_in(const std::string& folder);
  Result<std::vector<std::string>> other_files_in(const std::string& folder) const;
  // The files stay known under their new paths.
  Result<void> rename_folder(const std::string& from, const std::string& to);
  // Without those that an operator has removed.
  size_t count() const;

 private:
  io::FileSystem& files_;
  std::set<std::string> paths_;
};

}  // namespace castellan::store
