// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The log directories of a simulated broker, each a file system of its own, in memory. They fill up page by page, run
// out of descriptors, fail, and end the process in the middle of a change. One thread.

#pragma once

#include "sim/cluster/environment.h"
#include "system/io/memory/memory_file_system.h"

namespace castellan::sim::cluster {

class DataDisk final : public io::FileSystem {
 public:
  // What is wrong with one log directory.
  struct Faults {
    std::optional<uint64_t> free_pages;  // nothing: no limit
    bool loses_freed_pages = false;      // another program takes what the broker frees
    double sync_failure = 0;             // the chance that a sync fails with ENOSPC, as on a thin volume
    double io_error = 0;                 // the chance that any operation fails with EIO
    MonotonicTime hangs_until;           // The changes of the event loops are deferred until then.
  };

  DataDisk(Environment& environment, int broker) : environment_(environment), broker_(broker) {}

  // Without faults and without counting: for the checkers and the storm.
  io::MemoryFileSystem& memory() { return memory_; }
  Faults& faults(const std::string& directory) { return faults_[directory]; }
  void clear_faults();
  void observe_segment_write(const std::string& path, BytesView bytes);
  bool is_full() const;
  // Some operation may fail for another reason than a lack of space.
  bool is_failing() const;
  int open_files() const { return open_files_; }
  uint64_t failures() const { return failures_; }

  std::optional<int> descriptor_limit;
  std::optional<int> changes_until_kill;
  // The process has been killed: whatever its code still does has no effect.
  bool detached = false;
  // If it is set, the broker can read its metadata log, which is on the disk of its sim::Node.
  io::FileSystem* metadata_files = nullptr;
  std::function<void()> on_kill;
  std::function<void(FileOperation, FileKind)> before_operation;
  int late_writers = 0;       // the DiskWriters that are catching up
  bool is_in_writer = false;  // A DiskWriter makes the present call, which before_operation does not see.

  Result<std::unique_ptr<io::File>> open(const std::string& path, io::OpenMode mode) override;
  bool exists(const std::string& path) const override { return memory_.exists(path); }
  bool is_directory(const std::string& path) const override { return memory_.is_directory(path); }
  Result<std::vector<io::DirectoryEntry>> list(const std::string& path) const override;
  Result<void> make_directories(const std::string& path) override;
  Result<void> remove(const std::string& path) override;
  Result<void> remove_all(const std::string& path) override;
  Result<void> rename(const std::string& from, const std::string& to) override;
  Result<void> sync_directory(const std::string& path) override;
  Result<int64_t> modified_ms(const std::string& path) const override { return memory_.modified_ms(path); }
  Result<void> set_modified_ms(const std::string& path, int64_t ms) override;
  Result<io::DiskSpace> disk_space(const std::string& path) const override;
  Result<std::unique_ptr<io::FileLock>> lock(const std::string& path) override { return memory_.lock(path); }

 private:
  class OpenFile;
  struct Target {
    const std::string& path;
    FileKind kind;
    Faults& faults;
  };

  bool is_metadata(const std::string& path) const;
  Target target(const std::string& path);
  Result<void> begin(FileOperation operation, const Target& target);
  Result<void> take_descriptor(FileOperation operation, const Target& target);
  std::unexpected<Error> failure(FileOperation operation, const Target& target, int error_number);
  uint64_t pages(uint64_t bytes) const;
  uint64_t pages_of(const std::string& path);
  static void release_pages(Faults& faults, uint64_t pages);

  Environment& environment_;
  int broker_;
  io::MemoryFileSystem memory_;
  std::map<std::string, Faults, std::less<>> faults_;
  int open_files_ = 0;
  uint64_t failures_ = 0;
};

}  // namespace castellan::sim::cluster
