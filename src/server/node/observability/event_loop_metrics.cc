// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/observability/event_loop_metrics.h"

#include <algorithm>

#include "common/metrics/table.h"

namespace castellan::node {

void EventLoopMetrics::add(std::string name, Role role, const net::Turns& turns) {
  const Usage usage{clock_.monotonic(), turns.busy()};
  const std::lock_guard lock(mutex_);
  loops_.push_back({std::move(name), role, &turns, usage, usage});
}

void EventLoopMetrics::read(metrics::Readings& to) {
  using Seconds = std::chrono::duration<double>;
  // Two Prometheus servers may scrape at almost the same time.
  constexpr std::chrono::seconds min_window{1};
  const std::lock_guard lock(mutex_);
  const Role serving = std::ranges::contains(loops_, Role::broker, &Loop::role) ? Role::broker : Role::quorum;
  Seconds busy{}, elapsed{};
  for (Loop& loop : loops_) {
    const Usage now{clock_.monotonic(), loop.turns->busy()};
    const metrics::Labels labels{{"loop", loop.name}};
    to.counter(metric::castellan_event_loop_busy_seconds_total, Seconds(now.busy).count(), labels);
    to.gauge(metric::castellan_event_loop_longest_turn_seconds, Seconds(loop.turns->longest()).count(), labels);
    to.counter(metric::castellan_event_loop_stalls_total, static_cast<double>(loop.turns->stalls()), labels);
    if (now.at - loop.newer.at >= min_window) loop.older = std::exchange(loop.newer, now);
    if (loop.role != serving) continue;
    busy += std::min(now.busy - loop.older.busy, now.at - loop.older.at);  // a turn counts when it ends
    elapsed += now.at - loop.older.at;
  }
  const double idle = elapsed > Seconds::zero() ? 1 - busy / elapsed : 1;
  to.gauge(metric::kafka_network_socketserver_networkprocessoravgidle_percent, idle);
  to.gauge(metric::kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent, idle);
}

}  // namespace castellan::node
