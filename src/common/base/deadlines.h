// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Everything on a loop that waits for a time: one ordered set of deadlines for all, so that a waiting request costs
// an entry, not a timer, and an idle loop has one alarm. Entries with one deadline run in the order they were added.
//
//   auto id = deadlines.add(now.monotonic + timeout, [this] { give_up(); });
//   deadlines.cancel(id);
//
// One thread: the loop.

#pragma once

#include <functional>
#include <map>

#include "common/base/time.h"
#include "common/base/task.h"

namespace castellan {

class Deadlines {
 public:
  using Id = std::pair<MonotonicTime, uint64_t>;

  Id add(MonotonicTime due, Task action) {
    const Id id{due, ++last_};
    entries_.emplace(id, std::move(action));
    if (due < announced_ && on_earlier) {
      announced_ = due;
      on_earlier(due);
    }
    return id;
  }
  // Harmless when it has run already.
  void cancel(const Id& id) { entries_.erase(id); }

  // Removes the earliest action that is due. Empty when none is: the loop is then told when to wake up next.
  Task take_due(MonotonicTime now) {
    if (next() <= now && !entries_.empty()) return std::move(entries_.extract(entries_.begin()).mapped());
    announced_ = next();
    if (!entries_.empty() && on_earlier) on_earlier(announced_);
    return nullptr;
  }
  void run_due(MonotonicTime now) {
    while (const auto action = take_due(now)) action();
  }
  MonotonicTime next() const { return entries_.empty() ? MonotonicTime::never() : entries_.begin()->first.first; }
  size_t size() const { return entries_.size(); }

  // Called when the loop must wake up earlier than it was told before.
  std::function<void(MonotonicTime)> on_earlier;

 private:
  std::map<Id, Task> entries_;
  MonotonicTime announced_ = MonotonicTime::never();
  uint64_t last_ = 0;
};

}  // namespace castellan
