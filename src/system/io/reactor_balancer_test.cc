// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/reactor_balancer.h"

#include <gtest/gtest.h>

#include <functional>
#include <set>

namespace castellan::io {
namespace reactor_balancer_test {

// Each user wants a share of one reactor's time, and gets less when the reactor is saturated.
struct World : Reactors {
  explicit World(size_t reactors) : busy(reactors), times(reactors), balancer(*this, reactors) {}

  Duration busy_time(size_t reactor) override { return busy[reactor]; }
  MonotonicTime running_since(size_t reactor) override { return reactor == stalled ? MonotonicTime{} : now; }
  std::optional<CpuTimes> cpu_times(size_t reactor) override {
    return cpu_share ? std::optional(times[reactor]) : std::nullopt;
  }
  bool start(size_t reactor) override {
    if (can_start) started.insert(reactor);
    return can_start;
  }

  void add(size_t count, double demand) {
    for (size_t i = 0; i < count; ++i) users.push_back({{.since = now}, demand});
  }

  void run(int windows) {
    for (int i = 0; i < windows; ++i) {
      std::vector<double> wanted(busy.size());
      for (const User& user : users) wanted[user.placement.reactor] += user.demand;
      for (User& user : users) {
        const double share = user.demand / std::max(1.0, wanted[user.placement.reactor]);
        const auto work = std::chrono::duration_cast<Duration>(ReactorBalancer::window * share);
        user.placement.work += work;
        busy[user.placement.reactor] += work;
      }
      if (cpu_share) share_cpus(wanted);
      if (stalled) busy[*stalled] += ReactorBalancer::window;
      now = now + ReactorBalancer::window;
      for (User& user : users) moves += balancer.place(user.placement, now);
    }
  }

  void share_cpus(const std::vector<double>& wanted) {
    const double share = cpu_share(static_cast<int>(std::ranges::count_if(wanted, [](double w) { return w > 0; })));
    for (size_t i = 0; i < wanted.size(); ++i) {
      if (wanted[i] == 0) continue;
      times[i].running += std::chrono::duration_cast<Duration>(ReactorBalancer::window * share);
      times[i].waiting += std::chrono::duration_cast<Duration>(ReactorBalancer::window * (1 - share));
    }
  }

  // The share of 20 seconds in which exactly so many reactors have users.
  double time_with(int reactors) {
    constexpr int windows = 500;
    int count = 0;
    for (int i = 0; i < windows; ++i) {
      run(1);
      if (std::ranges::count_if(spread(), [](int each) { return each > 0; }) == reactors) ++count;
    }
    return static_cast<double>(count) / windows;
  }

  std::vector<int> spread() const {
    std::vector<int> counts(busy.size());
    for (const User& user : users) ++counts[user.placement.reactor];
    return counts;
  }

  struct User {
    Placement placement;
    double demand = 0;
  };
  std::vector<Duration> busy;
  std::vector<CpuTimes> times;
  std::function<double(int)> cpu_share;  // the share of each reactor, when so many have work
  ReactorBalancer balancer;
  std::vector<User> users;
  std::set<size_t> started;
  MonotonicTime now;
  std::optional<size_t> stalled;
  bool can_start = true;
  int moves = 0;
};

TEST(ReactorBalancer, a_light_load_starts_no_reactor) {
  World world(4);
  world.add(50, 0.01);
  world.run(100);
  EXPECT_TRUE(world.started.empty());
}

TEST(ReactorBalancer, spreads_a_heavy_load_evenly_and_then_leaves_it) {
  World world(8);
  world.add(64, 1);
  world.run(50);
  for (const int users : world.spread()) EXPECT_NEAR(users, 8, 2);
  const int moves = world.moves;
  world.run(100);
  EXPECT_EQ(world.moves, moves);
}

TEST(ReactorBalancer, spreads_users_that_come_when_all_reactors_are_saturated) {
  World world(2);
  world.add(2, 1);
  world.run(10);
  EXPECT_EQ(world.spread(), (std::vector{1, 1}));
  world.add(18, 1);
  world.run(50);
  EXPECT_NEAR(world.spread()[1], 10, 2);
}

TEST(ReactorBalancer, one_heavy_user_stays_and_a_light_one_moves_out_of_its_way) {
  World world(4);
  world.add(1, 1);
  world.add(1, 0.01);
  world.run(100);
  EXPECT_EQ(world.moves, 1);
  EXPECT_NE(world.users[1].placement.reactor, 0U);
}

TEST(ReactorBalancer, all_return_to_reactor_0_when_the_node_is_quiet) {
  World world(4);
  world.add(8, 1);
  world.run(10);
  for (auto& user : world.users) user.demand = 0.01;
  world.run(10);
  EXPECT_LT(world.spread()[0], 8);
  world.run(30);
  EXPECT_EQ(world.spread()[0], 8);
}

TEST(ReactorBalancer, nothing_moves_to_a_stalled_reactor) {
  World world(3);
  world.stalled = 1;
  world.add(12, 1);
  world.run(50);
  EXPECT_EQ(world.spread()[1], 0);
  EXPECT_NEAR(world.spread()[2], 6, 2);
}

TEST(ReactorBalancer, nothing_moves_to_a_reactor_that_cannot_start) {
  World world(2);
  world.can_start = false;
  world.add(4, 1);
  world.run(10);
  EXPECT_EQ(world.moves, 0);
  world.can_start = true;
  world.run(30);
  EXPECT_EQ(world.spread(), (std::vector{2, 2}));
}

TEST(ReactorBalancer, uses_no_more_reactors_than_get_a_core) {
  for (const int cores : {1, 3}) {
    World world(8);
    world.cpu_share = [cores](int reactors) { return std::min(1.0, (cores + 0.1) / reactors); };
    world.add(32, 1);
    EXPECT_GT(world.time_with(cores), 0.85) << cores;
  }
}

TEST(ReactorBalancer, gives_the_kernel_time_to_move_the_remaining_reactor_to_a_free_core) {
  World world(2);
  int windows_alone = 0;
  world.cpu_share = [&](int reactors) { return reactors == 1 && ++windows_alone > 6 ? 1.0 : 0.5; };
  world.add(16, 1);
  world.run(50);
  EXPECT_EQ(world.spread()[1], 0);
}

TEST(ReactorBalancer, keeps_a_reactor_that_adds_a_part_of_a_core) {
  World world(2);
  world.cpu_share = [](int reactors) { return std::min(1.0, 1.4 / reactors); };
  world.add(16, 1);
  EXPECT_GT(world.time_with(2), 0.99);
}

TEST(ReactorBalancer, keeps_its_reactors_while_another_process_takes_a_core_for_a_moment) {
  World world(2);
  world.add(16, 1);
  for (const double cores : {1.6, 1.0}) {
    world.cpu_share = [cores](int reactors) { return std::min(1.0, cores / reactors); };
    world.run(40);
    EXPECT_GT(world.spread()[1], 0) << cores;
  }
  world.run(100);
  EXPECT_EQ(world.spread()[1], 0);
}

TEST(ReactorLimit, keeps_reactors_that_wait_more_for_the_disk_than_for_a_cpu) {
  for (const double waiting : {0.2, 0.4}) {
    ReactorLimit limit;
    const std::vector<ReactorLimit::Usage> usages(2, {.running = 0.55, .waiting = waiting});
    for (int period = 0; period < 3; ++period) limit.update(usages, MonotonicTime{});
    EXPECT_EQ(limit.value() == 1, waiting == 0.4);
  }
}

TEST(ReactorBalancer, keeps_its_reactors_where_fewer_would_get_less_cpu_time) {
  World world(8);
  world.cpu_share = [](int /*reactors*/) { return 0.5; };
  world.add(32, 1);
  EXPECT_GT(world.time_with(8), 0.85);
}

TEST(ReactorBalancer, uses_all_reactors_again_when_the_cores_are_free) {
  World world(2);
  world.cpu_share = [](int reactors) { return 1.0 / reactors; };
  world.add(16, 1);
  world.run(50);
  ASSERT_EQ(world.spread()[1], 0);
  world.cpu_share = [](int /*reactors*/) { return 1.0; };
  world.run(static_cast<int>(ReactorLimit::hold_time / ReactorBalancer::window));
  EXPECT_GT(world.time_with(2), 0.99);
}

}  // namespace reactor_balancer_test
}  // namespace castellan::io
