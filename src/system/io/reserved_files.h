// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A file system that has some space left when another program has filled the volume. It keeps a file of that size, and
// shortens the file piece by piece when a write finds no space. So a node starts with 0 bytes free, and its metadata
// log takes the records that delete a topic.
//
//   ReservedFiles files(system, {.path = "/data/castellan.reserve"});
//   files.keep();
//
// Any thread. Its files follow the rules of the file system below.

#pragma once

#include <atomic>
#include <functional>
#include <mutex>

#include "system/io/forwarding_files.h"

namespace castellan::io {

class ReservedFiles final : public ForwardingFiles {
 public:
  struct Options {
    std::string path;          // the path of the reserve itself; its directory exists
    uint64_t bytes = 1 << 20;  // some ten thousand metadata records
    uint64_t max_percent = 4;  // of the volume
    // These files leave the last quarter of the reserve to the others.
    std::function<bool(const std::string& path)> can_wait;
    // If it is set, only these files get space.
    std::function<bool(const std::string& path)> may_use;
  };
  ReservedFiles(FileSystem& below, Options options) : ForwardingFiles(below), options_(std::move(options)) {}

  // Fills the reserve as far as there is space. While it is not whole, each write and each removal tries again.
  void keep();
  // The next write fills the reserve, so a directory that nothing writes to stays unchanged.
  void keep_at_next_write() { short_ = true; }

  Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override;
  Result<void> make_directories(const std::string& path) override;
  Result<void> remove(const std::string& path) override;
  Result<void> rename(const std::string& from, const std::string& to) override;

 private:
  class ReservedFile;
  // Repeats the operation while it finds no space and the reserve has some.
  template <typename Operation>
  auto with_reserve(const std::string& path, const Operation& operation) -> decltype(operation());
  bool give(bool can_wait);
  // True if the reserve is whole.
  Result<bool> fill();

  const Options options_;
  std::mutex mutex_;
  uint64_t whole_bytes_ = 0;
  std::atomic<bool> short_ = false;  // the reserve lacks some of its bytes
};

}  // namespace castellan::io
