// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/leadership/recovery_search.h"

namespace castellan::leadership {

namespace {

// Takes the first step of the recovery that changes the state, and updates `key`. Returns nothing if none does.
std::optional<Event> advance_recovery(World& world, std::string& key, NodeId gone) {
  for (const Event& event : world.recovery_events(gone)) {
    World next = world;
    next.step(event);
    std::string next_key = next.key();
    if (next_key == key) continue;
    world = std::move(next);
    key = std::move(next_key);
    return event;
  }
  return std::nullopt;
}

std::vector<Event> events_of_recovery(World world, NodeId gone) {
  constexpr size_t max_events = 50;  // A recovery may go in circles.
  std::vector<Event> events;
  for (std::string key = world.key(); events.size() < max_events;) {
    const auto event = advance_recovery(world, key, gone);
    if (!event) break;
    events.push_back(*event);
  }
  return events;
}

}  // namespace

Outcome RecoverySearch::outcome_of(World world, NodeId gone) {
  std::vector<Outcome*> path;
  Outcome outcome = Outcome::stuck;
  for (std::string key = world.key();;) {
    // A state of this path counts as stuck until the path ends, so a circle does too.
    const auto [entry, is_new] = outcomes_.try_emplace(key + static_cast<char>(gone.value), Outcome::stuck);
    if (!is_new) {
      outcome = entry->second;
      break;
    }
    path.push_back(&entry->second);
    if (!advance_recovery(world, key, gone)) {
      outcome = world.outcome(gone);
      break;
    }
  }
  for (Outcome* entry : path) *entry = outcome;
  return outcome;
}

std::optional<RecoverySearch::Stuck> RecoverySearch::check(const World& world) {
  std::vector<NodeId> absences = world.stopped_replicas();
  absences.insert(absences.begin(), no_node);
  for (const NodeId gone : absences) {
    const Outcome outcome = outcome_of(world, gone);
    if (outcome == Outcome::serves || outcome == Outcome::waits_for_records) continue;
    if (outcome == Outcome::waits_for_complete_replica && world.depends_on(gone)) continue;
    const std::string brokers = gone == no_node ? "with all brokers" : fmt::format("without broker {}", gone);
    return Stuck{fmt::format("the partition does not serve again {}", brokers), events_of_recovery(world, gone)};
  }
  return std::nullopt;
}

}  // namespace castellan::leadership
