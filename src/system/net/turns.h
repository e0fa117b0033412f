// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The turns of one event loop. A turn is one handler, followed by the tasks that it deferred. A deferred task starts
// on an empty stack, so it never sees a half-done change, and it costs no system call. Deferred tasks that do not fit
// into the time slice run in later turns, after the loop has polled its sockets.
//
// Every turn is timed: the longest is a metric, and a stall is logged with the work that took most of it.
//
//   turns.run([&] { handle(request); }, [&] { return fmt::format("a {} request", name); });
//   turns.defer([&] { complete(request); });
//
// Owner: Reactor. Thread: the loop's; longest(), stalls(), running_since(), busy() and busy_so_far() from any.

#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "common/base/task.h"
#include "common/base/time.h"

namespace castellan::net {

class Turns {
 public:
  using Clock = std::chrono::steady_clock;

  static constexpr Duration slice = std::chrono::milliseconds(2);
  static constexpr Duration stall = std::chrono::milliseconds(100);

  // `post` runs a task on the loop after its next poll. `now` is replaced by tests.
  explicit Turns(std::function<void(Task)> post, Clock::time_point (*now)() = Clock::now)
      : post_(std::move(post)), now_(now) {}

  // Runs `work` now, as a turn or as part of the current one. `describe` is called only when the work was slow.
  // Returns the time that `work` took.
  template <class Work, class Describe>
  Duration run(const Work& work, const Describe& describe) {
    const auto begun = last_reading_ = now_();
    if (depth_++ == 0) {
      turn_begun_ = begun;
      running_since_.store(begun, std::memory_order_relaxed);
    }
    work();
    last_reading_ = now_();
    // Twice: work is not named instead of a part of it that took most of its time.
    const Duration took = last_reading_ - begun;
    if (took > stall / 10 && took > 2 * slowest_time_) {
      slowest_time_ = took;
      slowest_ = describe();
    }
    if (depth_ == 1) end_turn();
    --depth_;
    return took;
  }
  // The same, described by the name of the function that created the task.
  void run(const Task& task);
  void defer(Task task);
  // Defers `task` to a turn that follows those of the last poll. All such tasks share that turn and its time slice.
  void defer_behind_input(Task task);
  // Runs `task` when no handler is on the stack any more, before the next deferred task.
  void after_handler(Task task);
  // Drops all tasks. The loop has stopped.
  void discard();

  // The current turn has used its time slice: work that can continue in a later turn should do so.
  bool should_yield() const { return last_reading_ - turn_begun_ > slice; }

  // When the innermost work that is running began, or the last one inside it ended. It saves a look at the clock.
  MonotonicTime last_reading() const { return monotonic(last_reading_); }

  // Returns the longest turn of this minute and the previous one.
  Duration longest() const;
  uint64_t stalls() const { return stalls_.load(std::memory_order_relaxed); }
  // When the turn that is running began, or never.
  MonotonicTime running_since() const {
    const auto since = running_since_.load(std::memory_order_relaxed);
    return since == Clock::time_point::max() ? MonotonicTime::never() : monotonic(since);
  }
  // The sum of all turns that have ended.
  Duration busy() const { return busy_.load(std::memory_order_relaxed); }
  // The same with the turn that is running. For a moment it may be too low by that turn.
  Duration busy_so_far() const;

 private:
  struct Minute {
    std::atomic<int64_t> number{-1};
    std::atomic<Duration> longest{};
  };

  static MonotonicTime monotonic(Clock::time_point time) {
    return {std::chrono::duration_cast<std::chrono::nanoseconds>(time.time_since_epoch()).count()};
  }
  void run_for_a_slice(std::deque<Task>& tasks);
  void end_handler();
  void post_backlog();
  void end_turn();

  std::function<void(Task)> post_;
  Clock::time_point (*now_)();
  int depth_ = 0;
  Clock::time_point turn_begun_;
  Clock::time_point last_reading_;
  std::deque<Task> deferred_;  // by the current turn
  std::deque<Task> backlog_;   // by earlier turns; kept apart so that other clients do not wait behind it
  bool backlog_posted_ = false;
  std::vector<Task> behind_input_;  // Invariant: their turn is posted exactly while there are any
  std::vector<Task> after_handler_;
  std::atomic<Clock::time_point> running_since_{Clock::time_point::max()};
  Duration slowest_time_{0};
  std::string slowest_;
  std::array<Minute, 2> minutes_;
  std::atomic<uint64_t> stalls_{0};
  std::atomic<Duration> busy_{};
};

}  // namespace castellan::net
