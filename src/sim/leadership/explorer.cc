// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/leadership/explorer.h"

#include <deque>
#include <unordered_map>

#include "sim/leadership/recovery_search.h"

namespace castellan::leadership {

namespace {

// How a state was first reached. The initial state has the number 0.
struct Arrival {
  size_t from = 0;
  Event event;
};

class VisitedStates {
 public:
  // False if the state was reached before with at least its budget.
  bool add(const World& world) {
    std::vector<Budget>& budgets = budgets_[world.key()];
    if (std::ranges::any_of(budgets, [&](const Budget& each) { return each.includes(world.budget()); })) return false;
    budgets.push_back(world.budget());
    return true;
  }

 private:
  std::unordered_map<std::string, std::vector<Budget>> budgets_;
};

std::string trace_of_last(const Bounds& bounds, const std::vector<Arrival>& arrivals,
                          const std::vector<Event>& recovery = {}) {
  std::deque<Event> events(recovery.begin(), recovery.end());
  for (size_t state = arrivals.size() - 1; state != 0; state = arrivals[state].from)
    events.push_front(arrivals[state].event);
  std::string trace;
  for (World world(bounds); const Event& event : events) {
    world.step(event);
    trace += fmt::format("{:<20} {}\n", event.text(), world.text());
  }
  return trace;
}

}  // namespace

Exploration explore(const Bounds& bounds) {
  std::deque<World> queue{World(bounds)};
  VisitedStates visited;
  visited.add(queue.front());
  RecoverySearch recovery;
  std::vector<Arrival> arrivals(1);
  for (size_t state = 0; !queue.empty(); ++state, queue.pop_front()) {
    for (const Event& event : queue.front().possible_events()) {
      World next = queue.front();
      std::string violation = next.step(event);
      if (violation.empty() && !visited.add(next)) continue;
      arrivals.push_back({state, event});
      if (!violation.empty()) return {arrivals.size(), std::move(violation), trace_of_last(bounds, arrivals)};
      if (auto stuck = bounds.checks_recovery ? recovery.check(next) : std::nullopt)
        return {arrivals.size(), std::move(stuck->violation), trace_of_last(bounds, arrivals, stuck->events)};
      queue.push_back(std::move(next));
    }
  }
  return {.states = arrivals.size()};
}

}  // namespace castellan::leadership
