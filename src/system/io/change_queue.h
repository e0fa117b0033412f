// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The changes that event loops make to one directory tree, carried out in order by a thread of its own
// (system/io/write_behind_files.h). A loop waits briefly for its change. A change that is not done by then is deferred:
// the loop goes on, and no later change is waited for until the thread has caught up.
//
// A loop may also add writes to a group, and later wait for all of them at once (change_queue_group.cc). A grouped
// write that is late, or that fails, is treated like a deferred one.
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
    // A deferred change that finds no space or no descriptor is repeated for this long. A grouped write waits for
    // space until stop_waiting_for_space, because a full disk alone must not take a directory offline.
    Duration shortage_timeout = std::chrono::seconds(30);
    // The grouped writes that are not done take at most this much disk space. The spare file has the same size.
    uint64_t group_bytes = 1 << 20;
    // With less free space, no write is grouped.
    uint64_t free_bytes_for_groups = 64 << 20;
  };
  struct Disk {
    std::function<uint64_t()> free_bytes;
    // On the queue's thread, before a deferred change is repeated.
    std::function<void(const Error&)> on_shortage;
    // On a loop, when its change is the first one that is deferred.
    std::function<void()> on_behind;
    // The queue's thread writes and removes the spare file, whose space the grouped writes get if the disk is full.
    std::function<Result<void>()> write_spare;
    std::function<Result<void>()> remove_spare;
  };
  ChangeQueue(std::unique_ptr<ChangeRunner> runner, Limits limits, Disk disk)
      : runner_(std::move(runner)), limits_(limits), disk_(std::move(disk)), wait_budget_(limits.wait_budget) {}
  // It carries out the remaining changes first.
  ~ChangeQueue();

  // The change's result, or success if it is deferred. A change that may find no space is never deferred.
  Result<void> submit(Change change);
  // Waits for the changes that are deferred or grouped now.
  Result<void> wait_for_deferred();

  // Takes the write without waking the thread, and returns its number. If it returns none, the caller submits the
  // write.
  std::optional<uint64_t> add_to_group(Change& write);
  // The thread begins the grouped writes.
  void start_group();
  // Waits briefly for the grouped writes up to that number. Returns false if they are deferred now.
  bool finish_group(uint64_t number = UINT64_MAX);
  // The process is stopping. A grouped write that finds no space fails from now on.
  void stop_waiting_for_space() { waits_for_space_ = false; }
  // A grouped write is not done.
  bool has_group() const { return last_done_ < last_grouped_; }

  // A deferred change is not done, or has failed.
  bool is_behind() const { return is_behind_.load(std::memory_order_acquire); }
  uint64_t changes_done() const { return last_done_; }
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
    bool is_deferred = false;  // Its caller has been told that it succeeded.
    bool is_grouped = false;
    bool is_awaited = false;
    std::optional<Result<void>> result;
  };
  using Lock = ChangeRunner::Lock;

  bool start_thread(Lock& lock);
  std::shared_ptr<Entry> push(Change change);
  // These two wait until the change with that number is done, or the queue has failed.
  void wait_until(Lock& lock, uint64_t number, MonotonicTime deadline);
  void wait_briefly(Lock& lock, uint64_t number);
  void defer_and_unlock(Lock& lock, uint64_t number);
  uint64_t space_needed_with(const Change& change) const;
  bool may_lack_space(const Change& change) const;
  ChangeRunner::Progress run_next(Lock& lock);
  void check_space_for_groups(Lock& lock);
  bool release_spare(Lock& lock);

  const std::unique_ptr<ChangeRunner> runner_;
  const Limits limits_;
  const Disk disk_;
  mutable std::mutex mutex_;
  std::deque<std::shared_ptr<Entry>> entries_;  // the first one may be running
  uint64_t queued_bytes_ = 0;
  uint64_t last_queued_ = 0;
  uint64_t last_deferred_ = 0;
  std::atomic<uint64_t> last_grouped_ = 0;
  std::atomic<uint64_t> last_done_ = 0;
  std::atomic<bool> is_behind_ = false;
  std::optional<Error> failure_;
  Duration wait_budget_;
  MonotonicTime wait_budget_counted_at_;
  Duration time_per_write_{};  // a moving average, which sets the size of a group
  bool has_space_for_groups_ = false;
  std::atomic<bool> has_spare_ = false;
  MonotonicTime space_check_due_;
  MonotonicTime spare_due_;  // A missing spare file is not written before this time.
  std::atomic<bool> waits_for_space_ = true;
  bool is_stopping_ = false;
};

// For what cannot be done or read before the queue has caught up.
Error delayed_error(std::string_view action, std::string_view path);
bool is_delayed(const Error& error);

}  // namespace castellan::io
