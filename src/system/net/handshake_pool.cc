// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/handshake_pool.h"

#include "common/base/crash.h"

namespace castellan::net {

HandshakePool::~HandshakePool() {
  {
    const std::lock_guard lock(mutex_);
    ending_ = true;
  }
  wanted_.notify_all();
  for (std::thread& thread : threads_) thread.join();
}

void HandshakePool::run(Reactor& reactor, const void* owner, std::function<void()> step, std::function<void()> then,
                        bool begun) {
  {
    const std::lock_guard lock(mutex_);
    (begun ? begun_ : new_).push_back({&reactor, owner, std::move(step), std::move(then)});
    if (threads_.size() < std::min(max_threads_, busy_ + begun_.size() + new_.size()))
      threads_.emplace_back([this] { work(); });
  }
  wanted_.notify_one();
}

bool HandshakePool::withdraw(const void* owner) {
  const std::lock_guard lock(mutex_);
  for (auto* queue : {&begun_, &new_}) {
    const auto found = std::ranges::find(*queue, owner, &Task::owner);
    if (found == queue->end()) continue;
    queue->erase(found);
    return true;
  }
  return false;
}

bool HandshakePool::is_busy() {
  const std::lock_guard lock(mutex_);
  return busy_ > 0;
}

void HandshakePool::work() {
  // More than any login has steps. Who sends byte by byte has endless ones, and must not keep newcomers out.
  constexpr size_t begun_in_a_row = 8;
  begin_thread("greeter");
  for (std::unique_lock lock(mutex_);; lock.lock()) {
    wanted_.wait(lock, [this] { return ending_ || !begun_.empty() || !new_.empty(); });
    if (ending_) return;
    auto& queue = begun_.empty() || (!new_.empty() && ++turns_ % begun_in_a_row == 0) ? new_ : begun_;
    Task task = std::move(queue.front());
    queue.pop_front();
    ++busy_;
    lock.unlock();
    task.step();
    lock.lock();
    --busy_;
    lock.unlock();
    task.reactor->post(std::move(task.then));
  }
}

}  // namespace castellan::net
