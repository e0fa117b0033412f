// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/storm.h"

#include <algorithm>
#include <cerrno>

namespace castellan::sim {
namespace {

using std::chrono::milliseconds;

}  // namespace

Storm::Storm(World& world, uint64_t seed) : world_(world), seed_(seed), random_(seed ^ 0xa54ff53a5f1d36f1ull) {}

void Storm::begin() {
  steps_left_ = world_.plan.steps;
  world_.on_moment([this](Node& node, World::Moment moment) { spring(node, moment); });
  world_.schedule.after(milliseconds(random_.between(0, 2 * world_.plan.step_ms)), [this] { step(); });
}

void Storm::step() {
  if (healed_) return;
  if (--steps_left_ < 0) return;
  // What a kind does is drawn from a generator of its own, so that taking away another kind changes nothing here.
  const double choice = static_cast<double>(random_.below(1'000'000)) / 1e6;
  const auto gap = milliseconds(random_.chance(0.3) ? random_.between(0, 30) : random_.between(0, 2 * world_.plan.step_ms));
  Prng own(seed_ * 1000 + static_cast<uint64_t>(++steps_done_));
  double sum = 0;
  for (size_t i = 0; i < storm_trouble_count; ++i) sum += world_.plan.weight[i];
  double at = choice * sum;
  for (size_t i = 0; i < storm_trouble_count; ++i) {
    const double weight = world_.plan.weight[i];
    if (weight <= 0) continue;
    if (at < weight) {
      perform(static_cast<Trouble>(i), own);
      break;
    }
    at -= weight;
  }
  world_.schedule.after(gap, [this] { step(); });
}

// The leader half of the time: that is where it hurts.
Node& Storm::victim(Prng& random) {
  const bool the_leader = random.chance(0.5);
  const auto any = random.below(world_.nodes.size());
  Node* leader = world_.leader();
  return the_leader && leader ? *leader : *world_.nodes[any];
}

void Storm::perform(Trouble trouble, Prng& random) {
  ++counts_[static_cast<size_t>(trouble)];
  const int64_t step_ms = world_.plan.step_ms;
  // Weather lasts for a while.
  const auto for_a_while = [&](double Weather::*what, double value) {
    world_.network.weather.*what = value;
    world_.schedule.after(milliseconds(random.between(0, 5 * step_ms)), [this, what] {
      if (!healed_) world_.network.weather.*what = 0;
    });
  };
  const double strength = static_cast<double>(random.between(2, 40)) / 100;
  switch (trouble) {
    case Trouble::loss: return for_a_while(&Weather::loss, strength);
    case Trouble::doubling: return for_a_while(&Weather::doubled, strength);
    case Trouble::reset: return for_a_while(&Weather::reset, strength / 2);
    case Trouble::slowness:
      world_.network.weather.slowest = milliseconds(random.between(2, random.chance(0.3) ? 2000 : 100));
      return for_a_while(&Weather::slow, strength);
    case Trouble::partition: return partition(random, false);
    case Trouble::one_way: return partition(random, true);
    case Trouble::kill:
    case Trouble::power:
    case Trouble::stop:
    case Trouble::pause: return end_process(victim(random), trouble, random);
    case Trouble::ambush: return set_ambush(random);
    case Trouble::clock_rate:
    case Trouble::timeouts:
    case Trouble::levels:
    case Trouble::snapshots: return;  // from the beginning
    case Trouble::clock_jump: {
      Node& node = victim(random);
      const int64_t hours = random.between(-2, 2);
      if (world_.trace) world_.trace("node {}: the wall clock is {} hours off", node.id(), hours);
      return node.clock().set_wall_offset(hours * 3'600'000);
    }
    case Trouble::slow_disk: {
      Node& node = victim(random);
      node.set_sync_time(milliseconds(random.between(10, random.chance(0.3) ? 4000 : 200)));
      world_.schedule.after(milliseconds(random.between(0, 4 * step_ms)), [&node] { node.set_sync_time(std::chrono::microseconds(3000)); });
      return;
    }
    case Trouble::disk_error: return fail_disk(victim(random), false, random);
    case Trouble::full_disk: return fail_disk(victim(random), true, random);
    case Trouble::upgrade: return upgrade();
    case Trouble::voters: return change_voters(random);
    case Trouble::replace: return replace(victim(random), random);
    case Trouble::wipe: return wipe(victim(random), random);
    case Trouble::damage: return damage(victim(random), random);
    case Trouble::moves: return move(victim(random), random);
    case Trouble::scarce_disk: return fill_disk(victim(random), random);
  }
}

void Storm::end_process(Node& node, Trouble how, Prng& random) {
  if (!node.running()) return world_.start_node(node);
  switch (how) {
    case Trouble::pause: {
      const auto until = milliseconds(random.between(1, random.chance(0.5) ? 3 * world_.plan.fetch_timeout_ms : 100));
      return node.pause_until(world_.schedule.now() + until);
    }
    case Trouble::stop: {
      const uint64_t own = random.next();
      return node.stop([this, &node, own] {
        Prng later(own);
        start_later(node, later);
      });
    }
    case Trouble::power: {
      // Sometimes the whole room.
      if (random.chance(0.15)) {
        for (auto& other : world_.nodes) {
          if (!other->running()) continue;
          other->crash(&random);
          start_later(*other, random);
        }
        return;
      }
      node.crash(random.chance(0.6) ? &random : nullptr);
      break;
    }
    default: node.kill(); break;
  }
  start_later(node, random);
}

void Storm::end_soon(Node& node, uint64_t seed) {
  Prng random(seed);
  const auto delay = std::chrono::microseconds(random.between(0, random.chance(0.7) ? 4000 : 40'000));
  world_.schedule.after(delay, [this, &node, random]() mutable {
    constexpr std::array ways = {Trouble::kill, Trouble::power, Trouble::stop};
    if (!healed_ && node.running()) end_process(node, ways[random.below(ways.size())], random);
  });
}

void Storm::start_later(Node& node, Prng& random) {
  const auto down = milliseconds(random.chance(0.3) ? random.between(0, 20) : random.between(0, 3 * world_.plan.step_ms));
  world_.schedule.after(down, [this, &node] { world_.start_node(node); });
}

void Storm::partition(Prng& random, bool one_way) {
  world_.network.heal();
  const int generation = ++cut_;
  std::vector<int> hosts;
  for (const auto& node : world_.nodes) hosts.push_back(node->id());
  for (int i = 1; i <= world_.plan.clients; ++i) hosts.push_back(-i);
  if (random.chance(0.4)) {
    // One node alone; its clients may be with it.
    const int alone = victim(random).id();
    for (const int other : hosts) {
      if (other == alone || (other < 0 && random.chance(0.5))) continue;
      world_.network.cut(alone, other);
      if (!one_way) world_.network.cut(other, alone);
    }
  } else if (random.chance(0.3)) {
    // Single links.
    for (const int a : hosts) {
      for (const int b : hosts) {
        if (a == b || !random.chance(0.25)) continue;
        world_.network.cut(a, b);
        if (!one_way) world_.network.cut(b, a);
      }
    }
  } else {
    std::map<int, bool> side;
    for (const int host : hosts) side[host] = random.chance(0.5);
    for (const int a : hosts) {
      for (const int b : hosts) {
        if (side[a] != side[b] && (!one_way || side[a])) world_.network.cut(a, b);
      }
    }
  }
  if (world_.trace) world_.trace("the network is cut{}", one_way ? " in one direction" : "");
  world_.schedule.after(milliseconds(random.between(0, random.chance(0.5) ? 3 * world_.plan.fetch_timeout_ms : 3 * world_.plan.step_ms)), [this, generation] {
    if (generation != cut_) return;
    if (world_.trace) world_.trace("the network is whole");
    world_.network.heal();
  });
}

// The next few times that something happens to a node, it is struck in that very moment.
void Storm::set_ambush(Prng& random) {
  constexpr std::array<Trouble, 5> ways = {Trouble::kill, Trouble::power, Trouble::power, Trouble::pause, Trouble::partition};
  Ambush ambush{.countdown = static_cast<int>(random.between(1, 12)), .how = ways[random.below(ways.size())], .random = Prng(random.next())};
  ambush.at_later_epoch = ambush.random.chance(0.25);
  ambush_ = ambush;
}

// Only a write of several batches can leave a valid one behind a hole.
void Storm::tear_large_write(Node& node) {
  const LogMirror& log = node.disk().log();
  const LogEntry* first_unsynced = log.at(log.durable_end());
  if (!first_unsynced || first_unsynced->end == log.end() || !node.setup().controller || !world_.random.chance(0.7)) return;
  world_.schedule.after(Duration(1), [this, &node] {
    if (healed_ || !node.running()) return;
    node.crash(&world_.random);
    start_later(node, world_.random);
  });
}

void Storm::spring(Node& node, World::Moment moment) {
  if (!healed_ && world_.plan.tears_large_writes && world_.plan.has(Trouble::power)) tear_large_write(node);
  if (!ambush_ || healed_) return;
  const bool now = moment == World::Moment::snapshot || (moment == World::Moment::later_epoch && ambush_->at_later_epoch);
  if (!now && --ambush_->countdown > 0) return;
  Ambush ambush = *std::exchange(ambush_, std::nullopt);
  // A few pieces of work later, so that some of it has got out.
  const auto delay = std::chrono::microseconds(ambush.random.chance(0.5) ? ambush.random.between(0, 60) : ambush.random.between(0, 4000));
  world_.schedule.after(delay, [this, &node, ambush]() mutable {
    if (healed_ || !node.running()) return;
    if (ambush.how == Trouble::partition) {
      world_.cut_off(node);
      const int generation = ++cut_;
      world_.schedule.after(milliseconds(ambush.random.between(0, 2 * world_.plan.fetch_timeout_ms)), [this, generation] {
        if (generation == cut_) world_.network.heal();
      });
      return;
    }
    end_process(node, ambush.how, ambush.random);
  });
}

void Storm::fail_disk(Node& node, bool full, Prng& random) {
  world_.expect_failure(node.id(), true);
  if (world_.trace) world_.trace("node {}: the disk {}", node.id(), full ? "is full" : "fails");
  using Operation = io::MemoryFileSystem::Operation;
  const bool reads_too = random.chance(0.3);
  const bool once = !full && world_.plan.fails_single_syncs;
  node.disk().memory().fail_when([left = random.between(0, 12), full, reads_too, once](Operation operation, const std::string& path) mutable -> std::optional<int> {
    if (once) return operation == Operation::sync && path.ends_with(".log") && std::exchange(left, -1) >= 0 ? std::optional(EIO) : std::nullopt;
    if (operation == Operation::read && !reads_too) return std::nullopt;
    if (operation == Operation::open || operation == Operation::list || operation == Operation::lock) return std::nullopt;
    if (full) return operation == Operation::write || operation == Operation::make_directory ? std::optional(ENOSPC) : std::nullopt;
    return --left < 0 ? std::optional(EIO) : std::nullopt;
  });
  // Somebody comes and mends it: after an error the machine is started anew, and what was not synced may be gone; or only the process is, by
  // whatever watches over it, and the system still shows what never got to the disk.
  const uint64_t own = random.next();
  world_.schedule.after(milliseconds(random.between(0, 4 * world_.plan.step_ms)), [this, &node, full, own] {
    if (healed_) return;
    Prng later(own);
    node.disk().memory().fail_when(nullptr);
    if (!full && later.chance(0.5)) {
      if (node.running()) node.kill();
    } else if (!full || node.running()) {
      node.crash(&later);
    }
    world_.expect_failure(node.id(), false);
    world_.start_node(node);
  });
}

void Storm::heal() {
  healed_ = true;
  ambush_.reset();
  ++cut_;
  world_.network.heal();
  world_.network.weather = {};
  if (world_.trace) world_.trace("the storm is over");
  for (auto& node : world_.nodes) {
    node->disk().memory().fail_when(nullptr);
    // What its disk refused it has not noticed yet, perhaps: it is started anew.
    const bool failed = world_.expects_failure(node->id()) || !node->fatal().empty();
    world_.expect_failure(node->id(), false);
    node->set_sync_time(std::chrono::microseconds(3000));
    node->resume();
    if (node->running() && failed) node->kill();
    world_.start_node(*node);
  }
}

bool Storm::replacing_done() {
  Node* leader = world_.leader();
  if (!leader) return false;
  for (const raft::ReplicaKey key : dead_) {
    if (!leader->core()->voters().contains(key)) continue;
    remove_voter(key);
    return false;
  }
  return true;
}

}  // namespace castellan::sim
