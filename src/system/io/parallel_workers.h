// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Runs independent tasks on several threads, of which each is an io::Workers of its own. The number of threads may
// change at any time. A thread is asked for only when all before it are busy.
//
// Owner: Broker. Any thread. The threads stop before it is destroyed.
#pragma once

#include <deque>
#include <mutex>
#include <vector>

#include "system/io/loop.h"

namespace castellan::io {

class ParallelWorkers final : public Workers {
 public:
  // The thread with that number, or null if there is none. Thread 0 exists.
  using Threads = std::function<Workers*(size_t number)>;

  explicit ParallelWorkers(Threads threads) : threads_(std::move(threads)) {}

  // Tasks start in order, and end in any.
  void run(Task task) override;
  // A running task is not interrupted.
  void set_threads(size_t count);
  // Calls `then` when no task waits or runs: at once, or on the thread of the last one.
  void when_idle(std::function<void()> then);

 private:
  void start_threads();
  void run_next(size_t number, Workers& thread);

  Threads threads_;
  std::mutex mutex_;
  std::deque<Task> tasks_;
  std::vector<bool> busy_;  // by thread
  size_t starting_ = 0;     // busy threads that have not taken their task yet
  size_t limit_ = 1;
  std::function<void()> on_idle_;
};

}  // namespace castellan::io
