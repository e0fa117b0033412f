// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A file system whose user has some room left when the disk is full: a file of the size of that room is kept, and made
// shorter piece by piece when something else finds none. So a node starts with 0 bytes free, and its metadata log takes
// the records that delete a topic, which makes room for all.
//
//   ReservedFiles files(system, {.path = "/data/castellan.reserve", .may_use = [](const std::string& path) { ... }});
//   files.keep();
//
// Everything else is the file system's below. Safe from any thread; its files as that one's are.

#pragma once

#include <atomic>
#include <functional>
#include <mutex>

#include "system/io/file.h"

namespace castellan::io {

class ReservedFiles final : public FileSystem {
 public:
  struct Options {
    std::string path;          // of the reserve itself; its directory exists
    uint64_t bytes = 1 << 20;  // some ten thousand metadata records
    // Whether this file is one of those that the room is kept for.
    std::function<bool(const std::string& path)> may_use;
  };

  // `below` outlives it and the files that it opens.
  ReservedFiles(FileSystem& below, Options options) : below_(below), options_(std::move(options)) {}

  // Makes the reserve whole where the disk has several times that room; where not, it is what it is. Once room was
  // taken, every write that succeeds tries it again.
  void keep();

  Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override;
  bool exists(const std::string& path) const override { return below_.exists(path); }
  bool is_directory(const std::string& path) const override { return below_.is_directory(path); }
  Result<std::vector<DirectoryEntry>> list(const std::string& path) const override { return below_.list(path); }
  Result<void> make_directories(const std::string& path) override;
  Result<void> remove(const std::string& path) override { return below_.remove(path); }
  Result<void> remove_all(const std::string& path) override { return below_.remove_all(path); }
  Result<void> rename(const std::string& from, const std::string& to) override;
  Result<void> sync_directory(const std::string& path) override { return below_.sync_directory(path); }
  Result<int64_t> modified_ms(const std::string& path) const override { return below_.modified_ms(path); }
  Result<void> set_modified_ms(const std::string& path, int64_t milliseconds) override {
    return below_.set_modified_ms(path, milliseconds);
  }
  Result<DiskSpace> disk_space(const std::string& path) const override { return below_.disk_space(path); }
  Result<std::unique_ptr<FileLock>> lock(const std::string& path) override { return below_.lock(path); }

 private:
  class ReservedFile;

  // Does it, again and again while there is no room and the reserve has some to give.
  template <typename Operation>
  auto with_reserve(const std::string& path, const Operation& operation) -> decltype(operation());
  bool give();
  Result<void> fill();

  FileSystem& below_;
  const Options options_;
  std::mutex mutex_;
  std::atomic<bool> short_ = false;  // of some of its bytes, after it gave them
};

}  // namespace castellan::io
