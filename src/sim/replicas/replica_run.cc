// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/replicas/replica_run.h"

#include <spdlog/spdlog.h>

#include "sim/guarded.h"
#include "sim/replicas/replica_world.h"

namespace castellan::sim {

namespace {

// Reachable, so that a leak checker does not mistake it for a leak.
std::vector<std::unique_ptr<ReplicaWorld>>& abandoned_worlds() {
  static std::vector<std::unique_ptr<ReplicaWorld>> worlds;
  return worlds;
}

}  // namespace

Outcome run_replicas(const Options& options) {
  Prng random(options.seed * 2 + 1);
  const int steps = options.steps.value_or(
      static_cast<int>(options.profile == Profile::transactions ? random.between(3, 9) : random.between(4, 16)));
  auto world = std::make_unique<ReplicaWorld>(options.seed, steps, options.profile,
                                              options.reactors.value_or(reactors_of_seed(options.seed)), options.trace);
  // Brokers speak to an operator. With a trace their lines stand among its own.
  const auto level = spdlog::get_level();
  if (!options.trace) spdlog::set_level(spdlog::level::off);
  const auto broken = run_guarded([&] { world->go(); });
  if (broken) world->report.violate("check", "{}", *broken);
  spdlog::set_level(level);
  const Outcome outcome{.violation = world->report.violation(),
                        .events = world->schedule.events(),
                        .messages = world->network.messages(),
                        .simulated_ms = world->schedule.now().nanoseconds / 1'000'000,
                        .steps = steps,
                        .acknowledged = world->acknowledgements(),
                        .lives = world->lives()};
  if (world->trace && outcome.violation)
    world->trace("violation: {}: {}", outcome.violation->checker, outcome.violation->what);
  if (broken) abandoned_worlds().push_back(std::move(world));
  return outcome;
}

}  // namespace castellan::sim
