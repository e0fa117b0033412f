// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/cluster/environment.h"

#include <spdlog/spdlog.h>

namespace castellan::sim::cluster {

namespace {

constexpr uint64_t events_max = 3'000'000;
constexpr std::chrono::milliseconds poll_period{20};

}  // namespace

Environment::Environment(uint64_t seed, Plan plan, std::function<void(const std::string&)> sink)
    : plan(std::move(plan)),
      trace(schedule.now_source(), std::move(sink)),
      random(seed ^ 0x5be0cd19137e2179ULL),
      network(schedule, random, trace) {
  schedule.run_one({1'000'000'000});  // a machine has been up for a second at least
}

void Environment::record_log_lines() {
  log_lines.clear();
  spdlog::default_logger()->set_level(spdlog::level::info);
}

void Environment::at_top_level(Duration delay, std::function<void()> work) {
  schedule.after(delay, [this, work = std::move(work)] { top_level_work_.push_back(work); });
}

bool Environment::run_one(MonotonicTime until) {
  if (schedule.events() > events_max) report.violate("busy loop", "{} events", schedule.events());
  return report.clean() && schedule.run_one(until);
}

bool Environment::interleave(Duration time) {
  if (std::exchange(interleaving_, true)) return false;
  const int broker = running_broker;
  const MonotonicTime until = schedule.now() + time;
  while (run_one(until)) {
  }
  running_broker = broker;
  interleaving_ = false;
  return true;
}

void Environment::run_for(Duration time) {
  const MonotonicTime until = schedule.now() + time;
  while (run_one(until)) {
    while (!top_level_work_.empty()) {
      const auto work = std::move(top_level_work_.front());
      top_level_work_.pop_front();
      work();
    }
  }
}

bool Environment::run_until(const std::function<bool()>& done, Duration timeout) {
  const MonotonicTime until = schedule.now() + timeout;
  while (report.clean()) {
    if (done()) return report.clean();
    if (schedule.now() >= until) break;
    run_for(poll_period);
  }
  return false;
}

}  // namespace castellan::sim::cluster
