// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/turns.h"

#include <algorithm>
#include <boost/core/demangle.hpp>

#include "common/logging/logger.h"

namespace castellan::net {

namespace {

int64_t minute_of(Turns::Clock::time_point time) {
  return std::chrono::duration_cast<std::chrono::minutes>(time.time_since_epoch()).count();
}

int64_t whole_milliseconds(Duration time) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(time).count();
}

// The type of a lambda starts with the function in which it was written.
std::string origin_of(const Task& task) {
  std::string name = boost::core::demangle(task.type().name());
  for (const std::string_view noise : {"castellan::", "(anonymous namespace)::"}) {
    for (size_t at = name.find(noise); at != std::string::npos; at = name.find(noise, at)) name.erase(at, noise.size());
  }
  return "a task of " + name.substr(0, name.find('('));
}

}  // namespace

void Turns::run(const Task& task) {
  run(task, [&task] { return origin_of(task); });
}

void Turns::defer(Task task) {
  if (depth_ > 0) return deferred_.push_back(std::move(task));
  backlog_.push_back(std::move(task));
  post_backlog();
}

void Turns::defer_behind_input(Task task) {
  behind_input_.push_back(std::move(task));
  if (behind_input_.size() > 1) return;
  post_([this] {
    std::ranges::move(behind_input_, std::back_inserter(deferred_));
    behind_input_.clear();
    run([] {}, [] { return "deferred tasks"; });
  });
}

void Turns::after_handler(Task task) {
  if (depth_ == 0) return post_([this, task = std::move(task)] { run(task); });
  after_handler_.push_back(std::move(task));
}

void Turns::end_handler() {
  // By index: a task may add another.
  for (size_t i = 0; i < after_handler_.size(); ++i) std::exchange(after_handler_[i], nullptr)();
  after_handler_.clear();
}

void Turns::discard() {
  while (!deferred_.empty() || !backlog_.empty() || !behind_input_.empty()) {
    std::exchange(behind_input_, {});
    std::exchange(deferred_, {});
    std::exchange(backlog_, {});
  }
}

Duration Turns::busy_so_far() const {
  const auto now = now_();
  return busy() + (now - std::min(now, running_since_.load(std::memory_order_relaxed)));
}

void Turns::run_for_a_slice(std::deque<Task>& tasks) {
  const auto end = last_reading_ + slice;
  while (!tasks.empty() && last_reading_ <= end) {
    const Task task = std::move(tasks.front());
    tasks.pop_front();
    run(task);
    end_handler();
  }
}

void Turns::post_backlog() {
  if (backlog_.empty() || std::exchange(backlog_posted_, true)) return;
  post_([this] {
    run([this] { run_for_a_slice(backlog_); }, [] { return "deferred tasks"; });
    backlog_posted_ = false;
    post_backlog();
  });
}

void Turns::end_turn() {
  end_handler();
  run_for_a_slice(deferred_);
  if (!deferred_.empty()) {
    std::ranges::move(deferred_, std::back_inserter(backlog_));
    deferred_.clear();
    post_backlog();
  }

  const Duration took = last_reading_ - turn_begun_;
  running_since_.store(Clock::time_point::max(), std::memory_order_relaxed);
  busy_.store(busy() + took, std::memory_order_relaxed);
  const int64_t number = minute_of(last_reading_);
  Minute& minute = minutes_[static_cast<size_t>(number) % minutes_.size()];
  if (minute.number.load(std::memory_order_relaxed) != number ||
      took > minute.longest.load(std::memory_order_relaxed)) {
    minute.longest.store(took, std::memory_order_relaxed);
    minute.number.store(number, std::memory_order_release);
  }
  if (took > stall) {
    stalls_.fetch_add(1, std::memory_order_relaxed);
    logging::server.warn("an event loop stalled for {} ms, of which {} ms were spent in {}", whole_milliseconds(took),
                         whole_milliseconds(slowest_time_), slowest_);
  }
  slowest_time_ = Duration::zero();
}

Duration Turns::longest() const {
  const int64_t previous = minute_of(now_()) - 1;
  Duration longest{0};
  for (const Minute& minute : minutes_) {
    if (minute.number.load(std::memory_order_acquire) >= previous)
      longest = std::max(longest, minute.longest.load(std::memory_order_relaxed));
  }
  return longest;
}

}  // namespace castellan::net
