// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Each rule of the planner, on small clusters. generated_clusters_test.cc has the targets.

#include <gtest/gtest.h>

#include "metadata/balance/testing.h"

namespace castellan::balance {
namespace planner_test {

using enum Problem::Kind;
using Kinds = std::set<Problem::Kind>;

Kinds kinds_of(const Plan& plan) {
  Kinds kinds;
  for (const Problem& problem : plan.problems) kinds.insert(problem.kind);
  return kinds;
}

Plan drained(Model& model, const BrokerIds& brokers) {
  for (const int32_t id : brokers) model.brokers[id].cordoned = true;
  return plan_drain(model, {}, brokers);
}

TEST(Drain, keeps_the_position_and_the_racks_of_a_replica) {
  Model model = model_with("abcabc");
  add_partitions(model, 1, {0, 1, 2});
  EXPECT_EQ(drained(model, {1}).moves.at(0).replicas, (BrokerIds{0, 4, 2}));
}

TEST(Drain, moves_a_partition_off_all_cordoned_brokers_but_leaves_their_other_partitions) {
  Model model = model_with("-----");
  add_partitions(model, 1, {0, 1});
  add_partitions(model, 1, {1, 2});
  model.brokers[1].cordoned = true;
  const Plan plan = drained(model, {0});
  ASSERT_EQ(plan.moves.size(), 1U);
  EXPECT_EQ(without(plan.moves[0].replicas, {0, 1}).size(), 2U);
}

TEST(Drain, begins_with_the_partitions_that_have_the_fewest_in_sync_replicas) {
  Model model = model_with("----");
  add_partitions(model, 3, {0, 1, 2});
  model.partitions[1].isr = {0};
  model.partitions[2].isr = {0, 1};
  std::vector<uint32_t> order;
  for (const Move& move : drained(model, {2}).moves) order.push_back(move.partition);
  EXPECT_EQ(order, (std::vector<uint32_t>{1, 2, 0}));
}

TEST(Drain, is_impossible_without_enough_running_brokers) {
  Model model = model_with("---");
  add_partitions(model, 1, {0, 1});
  model.brokers[2].fenced = true;
  const Plan plan = drained(model, {0});
  EXPECT_TRUE(plan.moves.empty() && plan.problems.at(0).is_impossible());
  EXPECT_TRUE(describe(model, {}, plan.problems).at(0).starts_with("t-0: Too few running brokers"));
}

TEST(Drain, fills_a_disk_up_to_its_limit_and_no_further) {
  Model model = model_with("--");
  add_partitions(model, 17, {0}, 50);
  model.brokers[1].capacity = 1000;
  EXPECT_EQ(kinds_of(drained(model, {0})), Kinds{});
  add_partitions(model, 1, {0}, 1);
  EXPECT_EQ(kinds_of(drained(model, {0})), Kinds{no_room});
}

TEST(Drain, skips_a_partition_that_has_no_leader_or_is_moving) {
  Model model = model_with("--");
  add_partitions(model, 3, {0});
  model.partitions[0].leader = -1;
  model.partitions[1].moving = true;
  const Plan plan = drained(model, {0});
  ASSERT_EQ(plan.moves.size(), 1U);
  EXPECT_EQ(plan.moves[0].partition, 2U);
  EXPECT_EQ(kinds_of(plan), Kinds{no_leader});
  EXPECT_FALSE(plan.problems[0].is_impossible());
}

TEST(Rebalance, empties_cordoned_and_unregistered_brokers_even_of_excluded_topics) {
  Model model = model_with("---");
  add_partitions(model, 1, {0, 7});
  model.complete_brokers();
  model.brokers[0].cordoned = model.topics[0].excluded = true;
  EXPECT_EQ(plan_rebalance(model, {}).moves.at(0).replicas, (BrokerIds{1, 2}));
}

TEST(Rebalance, waits_for_a_fenced_broker_only_if_it_has_replicas) {
  Model model = model_with("---");
  add_partitions(model, 10, {0});
  model.brokers[2].fenced = true;
  EXPECT_EQ(plan_rebalance(model, {}).moves.size(), 5U);
  add_partitions(model, 1, {0, 2});
  const Plan plan = plan_rebalance(model, {});
  EXPECT_TRUE(plan.moves.empty());
  EXPECT_TRUE(describe(model, {}, plan.problems).at(0).starts_with("broker 2: A fenced broker"));
}

TEST(Rebalance, leaves_excluded_moving_and_under_replicated_partitions) {
  for (int reason = 0; reason < 3; ++reason) {
    Model model = model_with("----");
    add_partitions(model, 10, {0, 1});
    model.topics[0].excluded = reason == 0;
    for (Partition& partition : model.partitions) {
      partition.moving = reason == 1;
      if (reason == 2) partition.isr = {0};
    }
    EXPECT_TRUE(plan_rebalance(model, {}).moves.empty()) << reason;
  }
}

TEST(Rebalance, adds_a_rack_and_gives_up_the_replica_that_is_not_in_sync) {
  Model model = model_with("aab");
  add_partitions(model, 1, {0, 1});
  model.partitions[0].isr = {0};
  const Move move = plan_rebalance(model, {}).moves.at(0);
  EXPECT_EQ(move.replicas, (BrokerIds{0, 2}));
  EXPECT_EQ(move.rule, Rule::racks);
  model.brokers[2].capacity = 100;
  EXPECT_EQ(kinds_of(plan_rebalance(model, {})), Kinds{no_room_in_rack});
}

TEST(Rebalance, relieves_a_full_disk_or_says_that_it_cannot) {
  Model model = model_with("ab-");
  model.brokers[2].rack = "a";
  add_partitions(model, 9, {0, 1});
  model.brokers[0].capacity = model.brokers[1].capacity = 1000;
  const Plan plan = plan_rebalance(model, {});
  EXPECT_EQ(plan.moves.at(0).rule, Rule::disks);
  EXPECT_LE(sums_of(after(model, plan))[0].bytes, 850);
  EXPECT_TRUE(describe(model, {}, plan.problems).at(0).starts_with("broker 1: The disk is above its limit of 85 %"));
}

TEST(Rebalance, starts_outside_the_threshold_and_goes_on_to_a_fifth_of_it) {
  Model model = model_with("--");
  add_partitions(model, 110, {0});
  add_partitions(model, 90, {1});
  EXPECT_TRUE(plan_rebalance(model, {}).moves.empty());
  model.partitions.back().replicas = {0};
  EXPECT_EQ(sums_of(after(model, plan_rebalance(model, {})))[0].replicas, 102);
}

TEST(Rebalance, evens_bytes_where_the_counts_are_even) {
  Model model = model_with("--");
  add_partitions(model, 10, {0}, 1000);
  add_partitions(model, 10, {1}, 1);
  auto sums = sums_of(after(model, plan_rebalance(model, {})));
  EXPECT_NEAR(sums[0].bytes, 5005, 1);
  EXPECT_NEAR(sums[0].replicas, 10, 1);
}

TEST(Rebalance, spreads_each_topic) {
  Model model = model_with("--");
  for (int topic = 0; topic < 20; ++topic) {
    model.topics.push_back({.name = std::to_string(topic)});
    add_partitions(model, 10, {0});
  }
  std::map<uint32_t, int> moved;
  for (const Move& move : plan_rebalance(model, {}).moves) ++moved[model.partitions[move.partition].topic];
  ASSERT_EQ(moved.size(), 20U);
  for (const auto& [topic, count] : moved) EXPECT_NEAR(count, 5, 1) << topic;
}

TEST(Rebalance, spreads_busy_leaders_without_copying_and_ignores_little_traffic) {
  Model model = model_with("ab");
  add_partitions(model, 20, {0, 1});
  add_partitions(model, 20, {1, 0});
  for (int busy = 0; busy < 10; ++busy) model.partitions[busy].bytes_per_second = 5000;
  EXPECT_TRUE(plan_rebalance(model, {}).moves.empty());
  for (int busy = 0; busy < 10; ++busy) model.partitions[busy].bytes_per_second = 5'000'000;
  const Plan plan = plan_rebalance(model, {});
  EXPECT_EQ(copied_bytes(model, plan), 0);
  auto sums = sums_of(after(model, plan));
  EXPECT_EQ(sums[0].traffic, 25'000'000);
  EXPECT_EQ(sums[0].leaders, 20);
}

TEST(ReplicationFactor, grows_into_other_racks_and_only_for_the_named_topics) {
  Model model = model_with("aabc");
  add_partitions(model, 1, {0});
  model.topics.push_back({.name = "other"});
  add_partitions(model, 1, {0});
  const Plan plan = plan_replication_factor(model, {}, {true, false}, 3);
  ASSERT_EQ(plan.moves.size(), 1U);
  EXPECT_EQ(plan.moves[0].replicas, (BrokerIds{0, 2, 3}));
  EXPECT_EQ(kinds_of(plan_replication_factor(model, {}, {true, false}, 5)), Kinds{too_few_brokers});
}

TEST(ReplicationFactor, shrinks_by_a_replica_that_is_out_of_sync_or_shares_a_rack) {
  Model model = model_with("abac");
  add_partitions(model, 2, {0, 1, 2, 3});
  model.partitions[0].isr = {0, 1, 2};
  const Model shrunk = after(model, plan_replication_factor(model, {}, {true}, 3));
  EXPECT_EQ(shrunk.partitions[0].replicas, (BrokerIds{0, 1, 2}));
  EXPECT_EQ(shrunk.partitions[1].replicas, (BrokerIds{0, 1, 3}));
}

TEST(ReplicationFactor, shrinks_by_a_member_of_the_isr_that_is_silent_or_has_a_full_disk) {
  Model silent = model_with("--");
  add_partitions(silent, 1, {0, 1});
  Model full = silent;
  silent.brokers[0].fenced = true;
  full.brokers[0].capacity = 100;
  for (const Model& model : {silent, full})
    EXPECT_EQ(plan_replication_factor(model, {}, {true}, 1).moves.at(0).replicas, BrokerIds{1});
}

TEST(ReplicationFactor, removes_a_replica_that_cannot_write_before_it_minds_racks_and_cordons) {
  Model model = model_with("bbaa");
  add_partitions(model, 1, {0, 1, 2});
  model.unwritable[0] = {2};
  EXPECT_EQ(plan_replication_factor(model, {}, {true}, 2).moves.at(0).replicas, (BrokerIds{0, 1}));
  model.brokers[1].cordoned = true;
  EXPECT_EQ(plan_replication_factor(model, {}, {true}, 2).moves.at(0).replicas, (BrokerIds{0, 3}));
  model.partitions[0].isr = {2};
  EXPECT_EQ(plan_replication_factor(model, {}, {true}, 1).moves.at(0).replicas, BrokerIds{2});
}

TEST(UnconfirmedLeader, may_be_replaced_but_no_other_replica_is_removed) {
  Model model = model_with("aab");
  add_partitions(model, 1, {0, 1});
  model.partitions[0].isr = {};
  EXPECT_TRUE(plan_rebalance(model, {}).moves.empty());
  model.partitions[0].isr = {1};
  model.brokers[1].fenced = true;
  EXPECT_EQ(kinds_of(plan_replication_factor(model, {}, {true}, 1)), Kinds{none_in_sync});
  model.brokers[1].cordoned = true;
  EXPECT_EQ(kinds_of(plan_drain(model, {}, {1})), Kinds{none_in_sync});
  std::swap(model.brokers[0].cordoned, model.brokers[1].cordoned);
  EXPECT_EQ(plan_drain(model, {}, {0}).moves.at(0).replicas, (BrokerIds{2, 1}));
}

TEST(ReplicationFactor, replaces_a_cordoned_replica_rather_than_keep_one_that_is_down) {
  Model model = model_with("----");
  add_partitions(model, 1, {0, 1, 2});
  model.partitions[0].isr = {0, 1};
  model.brokers[0].cordoned = model.brokers[2].fenced = true;
  EXPECT_EQ(plan_replication_factor(model, {}, {true}, 2).moves.at(0).replicas, (BrokerIds{3, 1}));
}

TEST(ReplicationFactor, does_not_fall_below_the_minimum_isr_but_may_rise_towards_it) {
  Model model = model_with("---");
  model.topics[0].min_isr = 3;
  add_partitions(model, 1, {0});
  EXPECT_EQ(plan_replication_factor(model, {}, {true}, 2).moves.size(), 1U);
  add_partitions(model, 1, {0, 1, 2});
  EXPECT_EQ(kinds_of(plan_replication_factor(model, {}, {true}, 2)), Kinds{below_min_isr});
}

TEST(Rebalance, of_a_cluster_without_partitions_or_receivers_is_empty) {
  EXPECT_TRUE(plan_rebalance({}, {}).moves.empty());
  Model model = model_with("-");
  EXPECT_TRUE(plan_rebalance(model, {}).moves.empty());
  add_partitions(model, 1, {0});
  model.brokers[0].cordoned = true;
  EXPECT_EQ(kinds_of(plan_rebalance(model, {})), Kinds{too_few_brokers});
}

TEST(Rebalance, moves_nothing_while_only_some_brokers_have_a_rack) {
  for (const char* racks : {"---a", "abc-"}) {
    Model model = model_with(racks);
    add_partitions(model, 12, {0, 1, 2});
    const Plan plan = plan_rebalance(model, {});
    EXPECT_TRUE(plan.moves.empty());
    EXPECT_EQ(kinds_of(plan), Kinds{rack_missing});
  }
}

TEST(Drain, does_not_take_a_missing_rack_for_another_rack) {
  Model introduced = model_with("---a");
  add_partitions(introduced, 12, {0, 1});
  EXPECT_GE(sums_of(after(introduced, drained(introduced, {0})))[2].replicas, 4);
  Model forgotten = model_with("ab-a");
  add_partitions(forgotten, 12, {0, 1});
  EXPECT_EQ(sums_of(after(forgotten, drained(forgotten, {0})))[3].replicas, 12);
}

TEST(Drain, gives_up_a_rack_only_if_all_of_it_leaves_or_a_copy_is_missing) {
  for (const bool is_fenced : {false, true}) {
    Model model = model_with("abcabc");
    add_partitions(model, 1, {0, 1, 2});
    model.brokers[3].fenced = is_fenced;
    model.brokers[3].capacity = is_fenced ? 1000 : 100;
    EXPECT_EQ(kinds_of(drained(model, {0})), Kinds{loses_rack});
    model.brokers[0].fenced = true;
    EXPECT_EQ(drained(model, {0}).moves.size(), 1U);
    model.brokers[0].fenced = false;
    EXPECT_EQ(drained(model, {0, 3}).moves.size(), 1U);
  }
}

TEST(Drain, is_refused_if_the_leader_would_stop_writes_and_a_rebalance_skips_that_partition) {
  Model model = model_with("--");
  add_partitions(model, 10, {0});
  model.topics[0].min_isr = 2;
  EXPECT_EQ(plan_rebalance(model, {}).moves.size(), 5U);
  model.brokers[0].counts_new_replicas = true;
  EXPECT_TRUE(plan_rebalance(model, {}).moves.empty());
  EXPECT_EQ(kinds_of(drained(model, {0})), Kinds{stops_writes});
}

}  // namespace planner_test
}  // namespace castellan::balance
