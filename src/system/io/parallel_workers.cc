// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/parallel_workers.h"

#include <algorithm>
#include <utility>

namespace castellan::io {

void ParallelWorkers::run(Task task) {
  {
    const std::lock_guard lock(mutex_);
    tasks_.push_back(std::move(task));
  }
  start_threads();
}

void ParallelWorkers::set_threads(size_t count) {
  {
    const std::lock_guard lock(mutex_);
    limit_ = std::max<size_t>(count, 1);
  }
  start_threads();
}

void ParallelWorkers::when_idle(std::function<void()> then) {
  {
    const std::lock_guard lock(mutex_);
    if (std::ranges::contains(busy_, true)) {
      on_idle_ = std::move(then);
      return;
    }
  }
  then();
}

void ParallelWorkers::start_threads() {
  std::unique_lock lock(mutex_);
  while (tasks_.size() > starting_) {
    const auto number = static_cast<size_t>(std::find(busy_.begin(), busy_.end(), false) - busy_.begin());
    Workers* thread = number < limit_ ? threads_(number) : nullptr;
    if (!thread) return;
    busy_.resize(std::max(busy_.size(), number + 1));
    busy_[number] = true;
    ++starting_;
    lock.unlock();
    thread->run([this, number, thread] { run_next(number, *thread); });
    lock.lock();
  }
}

// One task at a time, so that the thread's other work has its turn.
void ParallelWorkers::run_next(size_t number, Workers& thread) {
  std::unique_lock lock(mutex_);
  --starting_;
  auto task = std::move(tasks_.front());
  tasks_.pop_front();
  lock.unlock();
  std::exchange(task, nullptr)();
  lock.lock();
  if (tasks_.size() > starting_ && (number < limit_ || std::ranges::count(busy_, true) == 1)) {
    ++starting_;
    lock.unlock();
    return thread.run([this, number, &thread] { run_next(number, thread); });
  }
  busy_[number] = false;
  const auto then = !std::ranges::contains(busy_, true) ? std::exchange(on_idle_, nullptr) : nullptr;
  lock.unlock();
  if (then) then();
}

}  // namespace castellan::io
