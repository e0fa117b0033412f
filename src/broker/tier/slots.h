// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Bounds how many operations of one kind use the store at the same time. The others wait in the order of their arrival.
//
// One thread.

#pragma once

#include <deque>
#include <functional>
#include <utility>

#include "common/base/check.h"

namespace castellan::tier {

class Slots {
 public:
  // The limit is a function, because settings change.
  explicit Slots(std::function<int64_t()> limit) : limit_(std::move(limit)) {}

  // `work` runs now or later. It must lead to one call of release().
  void acquire(std::function<void()> work) {
    waiting_.push_back(std::move(work));
    run_waiting();
  }
  void release() {
    CHECK(taken_ > 0);
    --taken_;
    run_waiting();
  }

 private:
  void run_waiting() {
    if (std::exchange(is_running_, true)) return;
    for (; !waiting_.empty() && taken_ < limit_(); waiting_.pop_front()) {
      ++taken_;
      waiting_.front()();
    }
    is_running_ = false;
  }

  std::function<int64_t()> limit_;
  std::deque<std::function<void()>> waiting_;
  int64_t taken_ = 0;
  bool is_running_ = false;
};

}  // namespace castellan::tier
