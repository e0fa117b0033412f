// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Threads for tasks that block. A thread starts only when all others are busy, so a pool that is not used has none.
// Code that the simulator runs uses ParallelWorkers, which has no threads of its own.
//
// Any thread. The owner stops it before destroying what its tasks use.

#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>
#include "common/base/task.h"

namespace castellan::io {

class ThreadPool {
 public:
  // Starts the thread with that number. If the result is not joinable, the pool tries again with its next task.
  using StartThread = std::function<std::thread(size_t number, std::function<void()> work)>;

  ThreadPool(size_t max_threads, StartThread start_thread)
      : max_threads_(max_threads), start_thread_(std::move(start_thread)) {}
  ~ThreadPool() { stop(); }

  // Tasks start in order. After `stop`, they are dropped.
  void run(Task task);
  // It drops the tasks that have not started, and waits for the others. A task must not call it.
  void stop();

 private:
  void work();

  const size_t max_threads_;
  const StartThread start_thread_;
  std::once_flag stopped_;
  std::mutex mutex_;
  std::condition_variable has_work_;
  std::deque<Task> tasks_;
  std::vector<std::thread> threads_;
  size_t running_tasks_ = 0;
  bool is_stopped_ = false;
};

}  // namespace castellan::io
