// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/thread_pool.h"

#include <algorithm>
#include <utility>

namespace castellan::io {

void ThreadPool::run(Task task) {
  const std::lock_guard lock(mutex_);
  if (is_stopped_) return;
  tasks_.push_back(std::move(task));
  has_work_.notify_one();
  if (threads_.size() >= std::min(max_threads_, running_tasks_ + tasks_.size())) return;
  auto thread = start_thread_(threads_.size(), [this] { work(); });
  if (thread.joinable()) threads_.push_back(std::move(thread));
}

void ThreadPool::stop() {
  std::call_once(stopped_, [this] {
    std::unique_lock lock(mutex_);
    is_stopped_ = true;
    const auto dropped = std::exchange(tasks_, {});
    lock.unlock();
    has_work_.notify_all();
    for (std::thread& thread : threads_) thread.join();
  });
}

void ThreadPool::work() {
  std::unique_lock lock(mutex_);
  for (;;) {
    has_work_.wait(lock, [this] { return is_stopped_ || !tasks_.empty(); });
    if (is_stopped_) return;
    auto task = std::move(tasks_.front());
    tasks_.pop_front();
    ++running_tasks_;
    lock.unlock();
    std::exchange(task, nullptr)();  // Its destructor may add a task, so it runs without the lock too.
    lock.lock();
    --running_tasks_;
  }
}

}  // namespace castellan::io
