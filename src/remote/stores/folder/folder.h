// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Objects as files below a root directory, with the layout of the FileSystemStorage of Aiven's plug-in. An object is
// written as KEY.ID.unfinished, synced and renamed. The root is never created: if it is gone, every call fails.
//
// Every function blocks. Any thread, and several processes may share the root. The errors are those of io::ObjectStore.

#pragma once

#include "system/io/file.h"
#include "system/io/object_store.h"

namespace castellan::stores {

// False if the key would lead out of the root.
bool stays_in_folder(std::string_view key);

class Folder {
 public:
  Folder(io::FileSystem& files, std::string root) : files_(files), root_(std::move(root)) {}

  // It creates the file of an unfinished upload. `id` is random.
  Result<std::unique_ptr<io::File>> begin(const std::string& key, uint64_t id) const;
  Result<void> finish(const std::string& key, uint64_t id, io::File& file) const;
  void abandon(const std::string& key, uint64_t id) const;

  Result<Bytes> get(const std::string& key, uint64_t position, uint64_t length) const;
  Result<uint64_t> head(const std::string& key) const;
  Result<void> remove(const std::string& key) const;
  Result<void> abort_uploads(const std::string& key) const;
  Result<std::vector<io::ObjectInfo>> list(const std::string& prefix) const;

 private:
  Result<std::string> path_of(const std::string& key) const;
  Result<std::shared_ptr<io::File>> open(const std::string& key) const;
  // `directory` is empty or ends with a slash. One that does not exist has no entries.
  Result<std::vector<io::DirectoryEntry>> entries_of(const std::string& directory) const;
  Result<void> collect(const std::string& directory, const std::string& prefix,
                       std::vector<io::ObjectInfo>& found) const;

  io::FileSystem& files_;
  std::string root_;
};

}  // namespace castellan::stores
