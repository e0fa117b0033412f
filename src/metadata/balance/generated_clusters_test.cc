// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The planner's targets, on seeded clusters with uneven racks, disks and partition sizes. BALANCE_SEEDS=N runs more.

#include <gtest/gtest.h>

#include <cmath>

#include "common/base/prng.h"
#include "metadata/balance/testing.h"

namespace castellan::balance {
namespace generated_clusters_test {

uint64_t seeds() {
  const char* given = std::getenv("BALANCE_SEEDS");
  return given ? std::stoull(given) : 40;
}

struct Shape {
  std::string racks;  // of the brokers that have the partitions
  std::string added;  // of the empty brokers
  std::vector<size_t> factors;
  int64_t partitions = 0;
  double skew = 1;
  bool ignores_racks = false;
};

// Sizes are about log-normal, and some partitions are written fast.
Model generate(const Shape& shape, Prng& random) {
  Model model = model_with(shape.racks + shape.added);
  const size_t racks = std::set(shape.racks.begin(), shape.racks.end()).size();
  for (size_t factor = 0; std::ssize(model.partitions) < shape.partitions;) {
    if (model.partitions.size() % 20 == 0) {
      model.topics.push_back({.name = std::to_string(model.topics.size())});
      factor = std::min(shape.factors[random.below(shape.factors.size())], shape.racks.size());
    }
    BrokerIds replicas;
    while (replicas.size() < factor) {
      const auto id = static_cast<int32_t>(random.below(shape.racks.size()));
      if (contains(replicas, id)) continue;
      replicas.push_back(id);
      if (!shape.ignores_racks && racks_of(model, replicas) < std::min(racks, replicas.size())) replicas.pop_back();
    }
    double normal = -6;
    for (int term = 0; term < 12; ++term) normal += static_cast<double>(random.below(1000)) / 1000;
    add_partitions(model, 1, replicas, static_cast<int64_t>(1e8 * std::exp(shape.skew * normal)));
    model.partitions.back().bytes_per_second = random.chance(0.1) ? random.between(0, 5'000'000) : 0;
  }
  return model;
}

std::string random_racks(Prng& random, int64_t brokers, int64_t racks) {
  std::string letters;
  while (std::ssize(letters) < brokers) letters += static_cast<char>('a' + random.below(racks));
  return letters;
}

// Anything goes: racks that were ignored, several replication factors, and disks that are nearly full.
Model generate_untidy(Prng& random) {
  const int64_t racks = random.between(1, 5);
  Model model = generate({.racks = random_racks(random, random.between(2, 12), racks),
                          .added = random_racks(random, random.between(0, 3), racks + 1),
                          .factors = {1 + random.below(4), 3},
                          .partitions = random.between(1, 400),
                          .skew = static_cast<double>(random.between(0, 20)) / 10,
                          .ignores_racks = random.chance(0.5)},
                         random);
  for (const auto& [id, sums] : sums_of(model)) {
    if (random.chance(0.4)) model.brokers[id].capacity = sums.bytes * random.between(100, 200) / 100 + 1'000'000'000;
  }
  for (Topic& topic : model.topics) topic.excluded = random.chance(0.1);
  return model;
}

void expect_safe(const Model& model, const Plan& plan) {
  for (const Move& move : plan.moves) {
    const BrokerIds& old = model.partitions[move.partition].replicas;
    EXPECT_EQ(std::set(move.replicas.begin(), move.replicas.end()).size(), old.size());
    for (const int32_t id : move.replicas) EXPECT_TRUE(model.brokers[id].accepts_replicas());
    if (move.rule == Rule::evacuate) continue;
    EXPECT_GE(racks_of(model, move.replicas), racks_of(model, old));
    EXPECT_FALSE(model.topics[model.partitions[move.partition].topic].excluded);
  }
  auto before = sums_of(model);
  for (const auto& [id, sums] : sums_of(after(model, plan)))
    EXPECT_LE(sums.bytes, std::max(before[id].bytes, model.brokers[id].disk_limit({})));
}

void expect_even(const Model& model, const BrokerIds& peers, int64_t Sums::* field, int64_t one_partition) {
  auto sums = sums_of(model);
  double mean = 0;
  for (const int32_t id : peers) mean += static_cast<double>(sums[id].*field) / static_cast<double>(peers.size());
  for (const int32_t id : peers)
    EXPECT_NEAR(sums[id].*field, mean, std::max(mean / 10, static_cast<double>(one_partition)) + 1e-6) << id;
}

// With as many racks as replicas, each rack holds one copy of everything.
std::vector<BrokerIds> peers_of(const Model& model, bool by_rack) {
  std::map<std::string, BrokerIds> racks;
  for (const Broker& broker : model.brokers) racks[by_rack ? broker.rack : ""].push_back(broker.id);
  std::vector<BrokerIds> groups;
  groups.reserve(racks.size());
  for (const auto& [rack, ids] : racks) groups.push_back(ids);
  return groups;
}

double lower_bound(const Model& model, const std::vector<BrokerIds>& groups) {
  auto sums = sums_of(model);
  double deficits = 0;
  for (const BrokerIds& peers : groups) {
    double mean = 0;
    for (const int32_t id : peers) mean += static_cast<double>(sums[id].bytes) / static_cast<double>(peers.size());
    for (const int32_t id : peers) deficits += std::max(0.0, mean - static_cast<double>(sums[id].bytes));
  }
  return deficits;
}

TEST(GeneratedClusters, a_rebalance_ends_near_the_mean_and_moves_little_more_than_the_lower_bound) {
  for (uint64_t seed = 0; seed < seeds(); ++seed) {
    SCOPED_TRACE(seed);
    Prng random(seed);
    const bool by_rack = seed % 3 == 0;
    const std::string racks = by_rack         ? "abc" + random_racks(random, random.between(0, 7), 3)
                              : seed % 3 == 1 ? std::string(random.between(4, 10), 'a')
                                              : "abcdeabcde" + random_racks(random, random.between(0, 1), 5);
    const Model model = generate({.racks = racks,
                                  .added = racks.substr(0, random.between(1, 3)),
                                  .factors = {3},
                                  .partitions = random.between(300, 1500),
                                  .skew = static_cast<double>(random.between(0, 15)) / 10},
                                 random);
    const Plan plan = plan_rebalance(model, {});
    const Model result = after(model, plan);
    expect_safe(model, plan);
    const int64_t largest = std::ranges::max(model.partitions, {}, &Partition::bytes).bytes;
    for (const BrokerIds& peers : peers_of(model, by_rack)) {
      expect_even(result, peers, &Sums::bytes, largest);
      expect_even(result, peers, &Sums::replicas, 1);
    }
    expect_even(result, peers_of(model, false).front(), &Sums::leaders, 1);
    expect_even(result, peers_of(model, false).front(), &Sums::traffic, 5'000'000);
    EXPECT_LE(copied_bytes(model, plan), 1.15 * lower_bound(model, peers_of(model, by_rack)) + largest);
  }
}

TEST(GeneratedClusters, a_rebalance_is_safe_and_repeatable_and_a_second_one_is_empty) {
  for (uint64_t seed = 0; seed < 5 * seeds(); ++seed) {
    SCOPED_TRACE(seed);
    Prng random(seed);
    Model model = generate_untidy(random);
    model.brokers[0].cordoned = random.chance(0.3);
    const Plan plan = plan_rebalance(model, {});
    expect_safe(model, plan);
    EXPECT_TRUE(std::ranges::equal(plan.moves, plan_rebalance(model, {}).moves, {}, &Move::replicas, &Move::replicas));
    EXPECT_EQ(plan_rebalance(after(model, plan), {}).moves.size(), 0U);
  }
}

TEST(GeneratedClusters, a_drain_moves_exactly_the_replicas_of_its_brokers) {
  uint64_t possible = 0;
  for (uint64_t seed = 0; seed < 5 * seeds(); ++seed) {
    SCOPED_TRACE(seed);
    Prng random(seed);
    Model model = generate_untidy(random);
    const BrokerIds leaving = random.chance(0.5) ? BrokerIds{0} : BrokerIds{0, 1};
    int64_t held = 0;
    for (const int32_t id : leaving) {
      model.brokers[id].cordoned = true;
      held += sums_of(model)[id].bytes;
    }
    const Plan plan = plan_drain(model, {}, leaving);
    expect_safe(model, plan);
    if (!plan.problems.empty()) continue;
    ++possible;
    EXPECT_EQ(copied_bytes(model, plan), held);
    for (const int32_t id : leaving) EXPECT_EQ(sums_of(after(model, plan))[id].replicas, 0);
  }
  EXPECT_GT(possible, 2 * seeds());
}

}  // namespace generated_clusters_test
}  // namespace castellan::balance
