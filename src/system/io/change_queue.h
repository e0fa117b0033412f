// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The changes that event loops make to one directory tree, carried out in order by a thread of its own
// (system/io/write_behind_files.h). A loop waits briefly for its change. A change that is not done by then is deferred:
// the loop goes on, and no later change is waited for until the thread has caught up.
//
// Invariant: the disk has a prefix of the changes, as if the process had been killed earlier. So when a deferred change
// fails, no later one is carried out, and the queue returns that error from then on.
//
// Owner: WriteBehindFiles. Any thread.

#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <mutex>

#include "common/base/time.h"
#include "system/io/change_runner.h"
#include "system/io/file.h"

namespace castellan::io {

// A file whose open may still be in the queue.
struct QueuedFile {
  std::string path;
  std::optional<uint64_t> size_before_open;  // none: earlier changes in the queue decide it
  std::shared_ptr<File> below;               // set before is_open
  std::atomic<bool> is_open = false;
  std::atomic<int> queued_changes = 0;
};

struct Change {
  enum class Kind : uint8_t { open, create, write, truncate, attribute, make_directory, remove, rename };

  Kind kind = Kind::attribute;
  std::string path;  // unless `file` has it
  std::string to;    // the target of a rename
  std::shared_ptr<QueuedFile> file;
  uint64_t position = 0;  // the position of a write, or the size after a truncation
  Bytes bytes;
  std::function<Result<void>(const Change&)> run;
};
using ChangePtr = std::shared_ptr<const Change>;

class ChangeQueue {
 public:
  struct Limits {
    // A loop waits this long for each change, and longer out of a budget that refills at a tenth of real time.
    Duration usual_wait = std::chrono::milliseconds(5);
    Duration wait_budget = std::chrono::milliseconds(100);
    // Beyond these, writes and new files are refused with an error that io::is_shortage knows.
    uint64_t bytes = 64 << 20;
    size_t changes = 10'000;
    // A deferred change that finds no space or no descriptor is repeated for this long.
    Duration shortage_timeout = std::chrono::seconds(30);
  };
  struct Disk {
    std::function<uint64_t()> free_bytes;
    // On the queue's thread, before a deferred change is repeated.
    std::function<void(const Error&)> on_shortage;
    // On a loop, when its change is the first one that is deferred.
    std::function<void()> on_behind;
  };
  ChangeQueue(std::unique_ptr<ChangeRunner> runner, Limits limits, Disk disk)
      : runner_(std::move(runner)), limits_(limits), disk_(std::move(disk)), wait_budget_(limits.wait_budget) {}
  // It carries out the remaining changes first.
  ~ChangeQueue();

  // The change's result, or success if it is deferred. A change that may find no space is never deferred.
  Result<void> submit(Change change);
  // Waits for the changes that are deferred now.
  Result<void> wait_for_deferred();

  // A deferred change is not done, or has failed.
  bool is_behind() const { return is_behind_.load(std::memory_order_acquire); }
  uint64_t changes_done() const;
  // For how long the oldest deferred change has waited.
  Duration delay() const;
  // Visits the changes that are not done, the newest first, until `visit` returns false. It must not use the queue.
  void visit_backwards(const std::function<bool(const ChangePtr&)>& visit) const;

 private:
  struct Entry {
    ChangePtr change;
    uint64_t number = 0;
    MonotonicTime queued_at;
    MonotonicTime first_failed_at = MonotonicTime::never();
    bool is_deferred = false;
    std::optional<Result<void>> result;
  };
  void wait_briefly(std::unique_lock<std::mutex>& lock, const Entry& entry);
  bool may_lack_space(const Change& change) const;
  ChangeRunner::Progress run_next(std::unique_lock<std::mutex>& lock);

  const std::unique_ptr<ChangeRunner> runner_;
  const Limits limits_;
  const Disk disk_;
  mutable std::mutex mutex_;
  std::deque<std::shared_ptr<Entry>> entries_;  // the first one may be running
  uint64_t queued_bytes_ = 0;
  uint64_t last_queued_ = 0;
  uint64_t last_deferred_ = 0;
  uint64_t last_done_ = 0;
  std::atomic<bool> is_behind_ = false;
  std::optional<Error> failure_;
  Duration wait_budget_;
  MonotonicTime wait_budget_counted_at_;
  bool is_stopping_ = false;
};

// For what cannot be done or read before the queue has caught up.
Error delayed_error(std::string_view action, std::string_view path);
bool is_delayed(const Error& error);

}  // namespace castellan::io
