// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/failover.h"

#include "sim/clients.h"

namespace castellan::sim {
namespace {

using std::chrono::seconds;

constexpr auto patience = seconds(60);

double ms_since(const World& world, MonotonicTime begun) { return static_cast<double>((world.schedule.now() - begun).count()) / 1e6; }

// From `end` of the leader until its process is gone and another controller is active.
std::vector<double> times_after_end_ms(uint64_t seed, int count, void (*end)(Node&)) {
  Plan plan;
  plan.clients = 0;
  World world(seed, plan, nullptr);
  world.start();
  std::vector<double> times;
  for (int i = 0; i < count; ++i) {
    if (!world.run_until([&] { return world.active() != nullptr; }, patience)) return times;
    world.run_for(seconds(2));  // everybody has caught up
    Node* leader = world.active();
    if (!leader) return times;
    end(*leader);
    const MonotonicTime begun = world.schedule.now();
    if (!world.run_until([&] { return !leader->running() && world.active() != nullptr; }, patience)) return times;
    times.push_back(ms_since(world, begun));
    world.start_node(*leader);
  }
  return times;
}

}  // namespace

std::vector<double> times_after_crash_ms(uint64_t seed, int count) {
  return times_after_end_ms(seed, count, [](Node& leader) { leader.crash(nullptr); });
}

std::vector<double> times_of_clean_stop_ms(uint64_t seed, int count) {
  return times_after_end_ms(seed, count, [](Node& leader) { leader.stop([] {}); });
}

std::vector<double> times_after_cut_ms(uint64_t seed, int count) {
  Plan plan;
  plan.clients = 8;
  World world(seed, plan, nullptr);
  world.start();
  Clients clients(world, seed);
  std::vector<double> times;
  for (int i = 0; i < count; ++i) {
    if (!world.run_until([&] { return world.active() != nullptr; }, patience)) return times;
    clients.begin(2000, seconds(4));
    world.run_for(seconds(2));
    const Node* cut = world.active();
    if (!cut) return times;
    world.cut_off(*cut);
    const MonotonicTime begun = world.schedule.now();
    const Epoch epoch = cut->core()->epoch();
    const auto replaced = [&] {
      const Node* active = world.active();
      return active && active != cut && active->core()->epoch() > epoch;
    };
    if (!world.run_until(replaced, patience)) return times;
    times.push_back(ms_since(world, begun));
    world.network.heal();
  }
  return times;
}

}  // namespace castellan::sim
