// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A background thread of a simulated broker: a queue of tasks that run one at a time.
//
// Owner: BrokerProcess. One thread.

#pragma once

#include "sim/cluster/broker_process.h"

namespace castellan::sim::cluster {

class BrokerProcess::Thread final : public io::Workers {
 public:
  Thread(BrokerProcess& process, std::string_view name) : process_(process), name_(name) {}

  void run(Task task) override {
    tasks_.push_back(std::move(task));
    if (!std::exchange(busy_, true)) schedule_next();
  }
  void clear() { tasks_.clear(); }
  bool is_busy() const { return busy_; }
  Duration delay{0};  // before the next task: what a slow sync has taken

 private:
  // Ten partitions that each retry five times a second stay below it.
  static constexpr size_t failed_tasks_per_second_max = 100;

  void schedule_next() {
    Environment& environment = process_.environment_;
    const Duration wait =
        std::max<Duration>(process_.paused_until_ - environment.schedule.now(), std::exchange(delay, {})) +
        std::chrono::microseconds(environment.random.between(50, 4000));
    environment.schedule.after(wait, [this, alive = process_.alive_] {
      if (*alive) run_next();
    });
  }

  void run_next() {
    Environment& environment = process_.environment_;
    if (process_.paused_until_ > environment.schedule.now()) return schedule_next();
    // Its first file operation would wait for the deferred changes, unless they have failed.
    const bool awaits_changes = process_.is_behind() && process_.disk_.late_writers > 0;
    const bool flushes = name_.starts_with("flush") || name_.starts_with("background");
    const MonotonicTime hangs_until =
        std::max(process_.threads_hang_until, flushes ? process_.flushes_hang_until_ : MonotonicTime{});
    if (awaits_changes || hangs_until > environment.schedule.now()) {
      delay = std::chrono::milliseconds(20);
      process_.stalled_until_ = std::max(process_.stalled_until_, environment.schedule.now() + delay);
      return schedule_next();
    }
    const auto task = std::move(tasks_.front());
    tasks_.pop_front();
    const uint64_t failures = process_.disk_.failures();
    environment.running_broker = process_.observer_.id();
    process_.running_thread_ = this;
    task();
    process_.running_thread_ = nullptr;
    if (process_.disk_.failures() > failures) check_backoff();
    busy_ = !tasks_.empty();
    if (busy_) schedule_next();
  }

  void check_backoff() {
    const MonotonicTime now = process_.environment_.schedule.now();
    failed_tasks_.emplace_back(now, process_.connections().produce_count());
    while (now - failed_tasks_.front().first > std::chrono::seconds(1)) failed_tasks_.pop_front();
    // With flush.messages=1 each Produce request asks for a flush of its own.
    const Plan& plan = process_.environment_.plan;
    const uint64_t requested =
        plan.has_flushed_topic() ? failed_tasks_.back().second - failed_tasks_.front().second : 0;
    if (failed_tasks_.size() <= failed_tasks_per_second_max + requested || (plan.high_rate && plan.flushes)) return;
    process_.environment_.report.violate("backoff",
                                         "{} tasks of the {} thread of broker {} have failed within a second",
                                         failed_tasks_.size(), name_, process_.observer_.id());
  }

  BrokerProcess& process_;
  std::string_view name_;
  std::deque<Task> tasks_;
  std::deque<std::pair<MonotonicTime, uint64_t>> failed_tasks_;  // with the number of Produce requests until then
  bool busy_ = false;
};

}  // namespace castellan::sim::cluster
