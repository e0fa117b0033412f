// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A file system on which a slow or hanging disk does not stop an event loop
// (doc/internals/decisions/0006-write-behind.md).
//
// What a loop opens or changes in a log directory goes through that directory's ChangeQueue. Normally the call returns
// the real result. When the disk is late, the call succeeds and the change waits in the queue, as a write waits in the
// page cache. The loops see their queued changes. Other threads first wait for the changes that are deferred, so a sync
// that succeeds covers them.
//
// A deferred write does not survive the end of the process. So while is_behind(), the owner must sync before it
// acknowledges anything. A loop can also wait for many writes at once (system/io/grouped_writes.h).
//
// Owner: LogFiles. Any thread. It outlives the files that it opens.

#pragma once

#include "system/io/change_queue.h"
#include "system/io/forwarding_files.h"

namespace castellan::io {

// Each log directory has this file while its writes can be grouped. Its content has no meaning.
inline constexpr std::string_view spare_file_name = ".castellan_spare";

class WriteBehindFiles final : public ForwardingFiles {
 public:
  struct Options {
    std::vector<std::string> directories;
    // It must not open the file. Its errors are those of an open.
    std::function<Result<uint64_t>(const std::string& path)> size_of;
    // Whether the layer below has closed this file, and opens it again at its next use. None: it closes no file.
    bool (*is_closed)(const File& file) = nullptr;
    // Writes are grouped only if this holds for their directory (posix/volume_limits.h). None: it always holds.
    std::function<bool(const std::string& directory)> is_free_space_reliable;
    ChangeQueue::Limits limits;
    // None: each directory gets a thread.
    std::function<std::unique_ptr<ChangeRunner>(const std::string& directory)> make_runner;
  };
  WriteBehindFiles(FileSystem& below, Options options);

  // Whether the calling thread is an event loop, for all instances.
  static void set_event_loop(bool is_event_loop);
  // See ChangeQueue::Disk.
  struct Listener {
    std::function<void(const std::string& directory, const Error& error)> on_shortage;
    std::function<void(const std::string& directory)> on_behind;
  };
  // Before start and after stop, the loops wait like other threads. `stop` waits for the queues.
  void start(Listener listener) {
    listener_ = std::move(listener);
    is_started_ = true;
  }
  // A shutdown calls this first, because it waits for threads that may wait for a grouped write. Any thread.
  void stop_waiting_for_space();
  void stop();

  // These describe the directory that contains the path. See ChangeQueue.
  bool is_behind(std::string_view path) const;
  Duration delay(std::string_view path) const;
  bool finish_group(std::string_view path, uint64_t number);
  bool is_any_behind() const;
  bool has_any_group() const;
  // The directories write their groups side by side, and the loop waits briefly for each.
  void finish_groups();

  Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override;
  bool exists(const std::string& path) const override;
  bool is_directory(const std::string& path) const override;
  Result<std::vector<DirectoryEntry>> list(const std::string& path) const override;
  Result<void> make_directories(const std::string& path) override;
  Result<void> remove(const std::string& path) override;
  Result<void> remove_all(const std::string& path) override;
  Result<void> rename(const std::string& from, const std::string& to) override;
  Result<void> sync_directory(const std::string& path) override;
  Result<int64_t> modified_ms(const std::string& path) const override;
  Result<void> set_modified_ms(const std::string& path, int64_t milliseconds) override;

  // The calling thread is a loop that must not wait.
  bool defers() const;
  bool is_closed(const File& below) const { return options_.is_closed != nullptr && options_.is_closed(below); }

 private:
  ChangeQueue* queue_of(std::string_view path) const;
  Result<void> wait_for_deferred(std::string_view path) const;
  // A loop queues it, and any other thread carries it out.
  Result<void> change_name(Change change);
  bool is_there(const std::string& path, bool as_directory) const;
  Result<void> queue_open(ChangeQueue& queue, const std::shared_ptr<QueuedFile>& file, OpenMode mode);

  const Options options_;
  Listener listener_;
  mutable std::deque<ChangeQueue> queues_;  // by directory
  std::atomic<bool> is_started_ = false;
};

// --- write_behind_file.cc
std::unique_ptr<File> make_write_behind_file(const WriteBehindFiles& files, ChangeQueue& queue,
                                             std::shared_ptr<QueuedFile> file);

}  // namespace castellan::io
