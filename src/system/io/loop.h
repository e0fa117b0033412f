// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a broker's parts need of whoever drives them: server/node with real threads, the simulator and tests with none.

#pragma once

#include <functional>

#include "common/base/task.h"
#include "common/base/time.h"

namespace castellan::io {

// The loop that owns some partitions: everything that touches them runs on it.
class Loop {
 public:
  virtual ~Loop() = default;
  // Runs `task` on the loop, soon, in the order of the posts. Any thread.
  virtual void post(Task task) = 0;
  // Runs `task` after the current handler has returned, and never inside this call: for completions and all else that
  // must not see a half-done change. Cheaper than post, but other handlers may run first, and no order is promised.
  // From another thread it is the same as post.
  virtual void defer(Task task) { post(std::move(task)); }
  // The same, but the handlers of all input that the loop has already seen run first. One run of the task then covers
  // them all.
  virtual void defer_behind_input(Task task) { defer(std::move(task)); }
  // Runs `task` when the current handler has returned, before any other handler of this loop. The loop's thread.
  virtual void after_handler(Task task) { defer(std::move(task)); }
  // Runs `task` now. If it stalls the loop, the log names it instead of the caller. The loop's thread.
  virtual void run_timed(const Task& task) { task(); }
  // What waits for a time (common/base/deadlines.h) must be looked at by `due`, or earlier. The loop's thread.
  virtual void wake_at(MonotonicTime due) = 0;
};

// Threads for what blocks: syncs, compaction, reading cold logs. A task touches only what it was given and posts its
// result back to the loop.
class Workers {
 public:
  virtual ~Workers() = default;
  virtual void run(Task task) = 0;
};

}  // namespace castellan::io
