// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The spread of a new topic over the common numbers of racks, brokers and partitions.

#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <set>

#include "metadata/controller/placement.h"

namespace castellan::controller {
namespace placement_spread_test {

using Placed = std::vector<std::vector<NodeId>>;
using RackSizes = std::vector<int>;

// A broker's id is 100 times its rack, plus its number in the rack.
int rack_of(NodeId broker) { return broker.value / 100; }

std::vector<UsableBroker> brokers_in(const RackSizes& sizes) {
  std::vector<UsableBroker> brokers;
  for (int rack = 0; rack < std::ssize(sizes); ++rack) {
    for (int i = 0; i < sizes[rack]; ++i) brokers.push_back({NodeId((100 * rack) + i), std::to_string(rack)});
  }
  return brokers;
}

int spread(const std::map<int, int>& counts) {
  const auto [fewest, most] = std::ranges::minmax(counts | std::views::values);
  return most - fewest;
}

// Returns the first bound that the placement breaks, or nothing.
std::string broken_bound(const RackSizes& sizes, const Placed& placed) {
  std::map<int, int> leaders, replicas, leaders_of_racks;
  std::map<int, std::map<int, int>> replicas_in_racks;
  for (const UsableBroker& broker : brokers_in(sizes)) {
    leaders[broker.id.value] = replicas[broker.id.value] = leaders_of_racks[rack_of(broker.id)] = 0;
    replicas_in_racks[rack_of(broker.id)][broker.id.value] = 0;
  }
  for (const auto& partition : placed) {
    ++leaders[partition.front().value];
    ++leaders_of_racks[rack_of(partition.front())];
    std::map<int, int> in_rack;
    for (const NodeId id : partition) {
      ++replicas[id.value];
      ++replicas_in_racks[rack_of(id)][id.value];
      ++in_rack[rack_of(id)];
    }
    if (std::set(partition.begin(), partition.end()).size() != partition.size()) return "a broker has two replicas";
    const int most = std::ranges::max(in_rack | std::views::values);
    for (int rack = 0; rack < std::ssize(sizes); ++rack) {
      if (in_rack[rack] < std::min(most - 1, sizes[rack])) return "a partition leaves out a rack";
    }
  }
  if (spread(leaders) > 1) return fmt::format("leaders: {}", leaders);
  for (const auto& [rack, counts] : replicas_in_racks) {
    if (spread(counts) > 2) return fmt::format("replicas in one rack: {}", counts);
  }
  // Each rack gets a replica of a partition before any gets two, so the brokers of a smaller rack have more.
  if (std::ranges::min(sizes) != std::ranges::max(sizes)) return "";
  if (spread(leaders_of_racks) > 1) return fmt::format("leaders of racks: {}", leaders_of_racks);
  return spread(replicas) > 2 ? fmt::format("replicas: {}", replicas) : "";
}

void check_layout(const RackSizes& sizes) {
  const auto brokers = brokers_in(sizes);
  for (const int32_t partitions : {1, 2, 3, 4, 6, 8, 9, 12, 16, 24, 36, 50, 100}) {
    for (int16_t factor = 1; factor <= std::min<int64_t>(5, std::ssize(brokers)); ++factor) {
      for (uint64_t seed = 1; seed <= 2; ++seed) {
        Prng random(seed);
        ASSERT_EQ(broken_bound(sizes, place_replicas(brokers, partitions, factor, random).value()), "")
            << fmt::format("racks {}, {} partitions of {} replicas, seed {}", sizes, partitions, factor, seed);
      }
    }
  }
}

TEST(PlacementSpread, is_bounded_with_equal_racks) {
  for (size_t racks = 1; racks <= 6; ++racks) {
    for (const int size : {1, 2, 3, 4, 5, 6, 8}) check_layout(RackSizes(racks, size));
  }
}

TEST(PlacementSpread, is_bounded_with_unequal_racks) {
  for (const RackSizes& sizes :
       std::vector<RackSizes>{{2, 1}, {4, 2}, {2, 1, 1}, {2, 2, 1}, {3, 3, 2}, {4, 3, 3}, {6, 1, 1}, {3, 3, 2, 2}})
    check_layout(sizes);
}

TEST(PlacementSpread, nine_brokers_in_three_racks_lead_equally) {
  Prng random(1);
  for (const int32_t partitions : {9, 36})
    EXPECT_EQ(broken_bound({3, 3, 3}, place_replicas(brokers_in({3, 3, 3}), partitions, 3, random).value()), "");
}

TEST(PlacementSpread, many_small_topics_are_led_by_all_brokers) {
  for (const RackSizes& sizes : std::vector<RackSizes>{{6}, {2, 2, 2}, {3, 2, 1}}) {
    Prng random(1);
    std::map<NodeId, int> leaders;
    for (int topic = 0; topic < 1200; ++topic) ++leaders[place_replicas(brokers_in(sizes), 1, 3, random)->at(0).at(0)];
    for (const UsableBroker& broker : brokers_in(sizes)) EXPECT_NEAR(leaders[broker.id], 200, 60) << broker.id.value;
  }
}

TEST(PlacementSpread, the_partitions_of_a_failed_leader_go_to_all_brokers_of_the_other_racks) {
  Prng random(1);
  std::map<NodeId, std::set<NodeId>> successors;
  const Placed placed = place_replicas(brokers_in({3, 3, 3}), 900, 3, random).value();
  for (const auto& partition : placed) successors[partition[0]].insert(partition[1]);
  for (const auto& [leader, others] : successors) EXPECT_EQ(others.size(), 6U) << leader.value;
}

}  // namespace placement_spread_test
}  // namespace castellan::controller
