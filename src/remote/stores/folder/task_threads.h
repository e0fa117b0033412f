// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Threads for a folder's blocking calls. A thread starts only when all others are busy. Any thread.

#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>
#include <utility>

#include "remote/stores/store_thread.h"

namespace castellan::stores {

class TaskThreads {
 public:
  TaskThreads(std::string name, size_t limit) : name_(std::move(name)), limit_(limit) {}
  ~TaskThreads() { stop(); }

  // Tasks start in order.
  void run(std::function<void()> task) {
    const std::lock_guard lock(mutex_);
    if (is_stopped_) return;
    tasks_.push_back(std::move(task));
    has_work_.notify_one();
    if (tasks_.size() <= idle_ || threads_.size() == limit_) return;
    auto thread = start_store_thread(fmt::format("{}-{}", name_, threads_.size()), [this] { work(); });
    if (thread.joinable()) threads_.push_back(std::move(thread));
  }

  // It drops the tasks that have not started, and waits for the others. A task must not call it.
  void stop() {
    std::call_once(stopped_, [this] {
      std::unique_lock lock(mutex_);
      is_stopped_ = true;
      const auto dropped = std::exchange(tasks_, {});
      lock.unlock();
      has_work_.notify_all();
      for (std::thread& thread : threads_) thread.join();
    });
  }

 private:
  void work() {
    for (;;) {
      std::unique_lock lock(mutex_);
      ++idle_;
      has_work_.wait(lock, [this] { return is_stopped_ || !tasks_.empty(); });
      --idle_;
      if (is_stopped_) return;
      const std::function<void()> task = std::move(tasks_.front());
      tasks_.pop_front();
      lock.unlock();
      task();
    }
  }

  const std::string name_;
  const size_t limit_;
  std::once_flag stopped_;
  std::mutex mutex_;
  std::condition_variable has_work_;
  std::deque<std::function<void()>> tasks_;
  std::vector<std::thread> threads_;
  size_t idle_ = 0;
  bool is_stopped_ = false;
};

}  // namespace castellan::stores
