// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/handshake_pool.h"

#include "common/base/crash.h"

namespace castellan::net {

HandshakePool::HandshakePool(size_t max_threads)
    : threads_(max_threads, [](size_t /*number*/, std::function<void()> work) {
        return std::thread([work = std::move(work)] {
          begin_thread("greeter");
          work();
        });
      }) {}

void HandshakePool::run(Reactor& reactor, const void* owner, std::function<void()> step, std::function<void()> then,
                        bool begun) {
  {
    const std::lock_guard lock(mutex_);
    (begun ? begun_ : new_).push_back({&reactor, owner, std::move(step), std::move(then)});
    if (queued_calls_ >= begun_.size() + new_.size()) return;
    ++queued_calls_;
  }
  threads_.run([this] { run_next(); });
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

void HandshakePool::run_next() {
  // More than any login has steps. Who sends byte by byte has endless ones, and must not keep newcomers out.
  constexpr size_t begun_in_a_row = 8;
  std::unique_lock lock(mutex_);
  --queued_calls_;
  if (begun_.empty() && new_.empty()) return;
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

}  // namespace castellan::net
