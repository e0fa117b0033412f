// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Lets a tool use a StoreClient. The calling thread is the loop and the only worker while it waits for a result.
//
//   BlockingLoop loop;
//   StoreClient client(store, settings, loop, loop);
//   TRY(const Owner owner, loop.wait<Owner>([&](const auto& done) { client.read_owner(id, done); }));

#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>
#include <optional>

#include "system/io/loop.h"
#include "system/io/object_store.h"

namespace castellan::objects {

class BlockingLoop final : public io::Loop, public io::Workers {
 public:
  // No request may be in flight when the result arrives.
  template <class T = void>
  Result<T> wait(const std::function<void(const io::Done<T>&)>& begin) {
    std::optional<Result<T>> result;
    begin([&result](Result<T> arrived) { result.emplace(std::move(arrived)); });
    while (!result) take()();
    return std::move(*result);
  }

  void post(Task task) override {
    const std::lock_guard lock(mutex_);
    tasks_.push_back(std::move(task));
    posted_.notify_one();
  }
  void run(Task task) override { post(std::move(task)); }
  void wake_at(MonotonicTime /*due*/) override {}

 private:
  Task take() {
    std::unique_lock lock(mutex_);
    posted_.wait(lock, [this] { return !tasks_.empty(); });
    auto task = std::move(tasks_.front());
    tasks_.pop_front();
    return task;
  }

  std::mutex mutex_;
  std::condition_variable posted_;
  std::deque<Task> tasks_;
};

}  // namespace castellan::objects
