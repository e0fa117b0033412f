// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/balancer/test_balanced_cluster.h"
#include "protocol/wire/messages/alter_partition_reassignments_request.h"

namespace castellan::controller {
namespace balancer_throttles_test {

using namespace std::chrono_literals;
using balance::follower_list;
using balance::leader_list;
using enum config::ResourceType;

constexpr const char* follower_rate = "follower.replication.throttled.rate";
constexpr const char* owner_mark = "castellan.balance.throttle.owner";

// The only replica of t-0 begins to move from broker 1 to broker 2.
void begin_move(BalancedCluster& cluster) {
  cluster.set("throttle.bytes.per.second", "1000");
  cluster.create("t", 1, {1});
  cluster.replicas_catch_up = false;
  cluster.cordoned = {1};
  cluster.run_for(3s);
  ASSERT_EQ(cluster.reassignments(), 1);
}

// As `castellan balance` does it for a move of that partition to broker 2.
void set_commands_throttle(BalancedCluster& cluster, const std::string& topic, int index) {
  cluster.set(TOPIC, topic, follower_list, fmt::format("2147483647:2147483647,{}:2", index));
  for (const auto& [key, value] :
       balance::replication_rates().set(cluster.image.configs.of_broker(NodeId(2)), 7, "tool"))
    cluster.set(BROKER, "2", key, value);
}

TEST(BalancerThrottles, precede_the_move_and_end_with_it_also_after_a_failover) {
  BalancedCluster cluster(2, "repair");
  begin_move(cluster);
  EXPECT_EQ(names(cluster.written).back(), "PartitionChangeRecord");
  EXPECT_EQ(cluster.throttles().at("t leader.replication.throttled.replicas"), "2147483647:2147483647,0:1");
  EXPECT_EQ(cluster.throttles().at("t follower.replication.throttled.replicas"), "2147483647:2147483647,0:2");
  EXPECT_EQ(cluster.throttles().at("2 castellan.balance.throttle.owner.1000"), "controller");
  const config::ConfigMap during = cluster.throttles();
  cluster.fail_over();
  cluster.run_for(3s);
  EXPECT_EQ(cluster.throttles(), during);
  EXPECT_EQ(cluster.status().running_moves, 1);
  cluster.replicas_catch_up = true;
  cluster.run_for(500ms);
  EXPECT_EQ(cluster.throttles(), config::ConfigMap());
}

TEST(BalancerThrottles, follow_the_setting_and_rise_above_the_write_rate) {
  BalancedCluster cluster(2, "repair");
  begin_move(cluster);
  cluster.set("throttle.bytes.per.second", "500");
  cluster.run_for(1s);
  EXPECT_EQ(cluster.throttles().at("2 follower.replication.throttled.rate"), "500");
  cluster.loads["t"] = {.bytes = 1000, .bytes_per_second = 2000};
  cluster.run_for(3s);
  EXPECT_EQ(cluster.throttles().at("2 follower.replication.throttled.rate"), "4000");
  EXPECT_EQ(cluster.logged("throttle of broker 2 is 4000"), 1);
  EXPECT_EQ(cluster.throttles().size(), 2 + 2 * 4);
}

TEST(BalancerThrottles, stay_for_a_running_move_when_the_mode_is_turned_off) {
  BalancedCluster cluster(2, "repair");
  begin_move(cluster);
  const config::ConfigMap during = cluster.throttles();
  cluster.set("mode", "off");
  cluster.run_for(70s);
  EXPECT_EQ(cluster.throttles(), during);
  cluster.replicas_catch_up = true;
  cluster.run_for(1s);
  EXPECT_EQ(cluster.throttles(), config::ConfigMap());
}

TEST(BalancerThrottles, an_operators_lists_and_rates_are_never_changed) {
  BalancedCluster cluster(3, "off");
  cluster.create("own", 1, {1}, {{leader_list, "*"}, {follower_list, "5:5"}});
  cluster.set(BROKER, "1", follower_rate, "9");
  config::ConfigMap operators = cluster.throttles();
  cluster.set("mode", "repair");
  cluster.replicas_catch_up = false;
  cluster.cordoned = {1, 3};
  cluster.run_for(3s);
  ASSERT_EQ(cluster.reassignments(), 1);
  cluster.set(BROKER, "2", follower_rate, "11");
  operators["2 follower.replication.throttled.rate"] = "11";
  cluster.run_for(3s);
  cluster.replicas_catch_up = true;
  cluster.run_for(3s);
  EXPECT_EQ(cluster.throttles(), operators);
}

TEST(BalancerThrottles, those_of_a_killed_command_are_removed_after_a_minute_in_the_mode_off) {
  BalancedCluster cluster(2, "off");
  cluster.create("t", 1, {1});
  set_commands_throttle(cluster, "t", 0);
  cluster.run_for(30s);
  cluster.fail_over();
  cluster.run_for(59s);
  EXPECT_EQ(cluster.written.size(), 0);
  cluster.run_for(2s);
  EXPECT_EQ(cluster.throttles(), config::ConfigMap());
}

TEST(BalancerThrottles, a_commands_running_move_keeps_its_rate) {
  BalancedCluster cluster(2, "repair");
  cluster.create("t", 1, {1});
  set_commands_throttle(cluster, "t", 0);
  cluster.replicas_catch_up = false;
  wire::AlterPartitionReassignmentsRequest request;
  request.topics.push_back({.name = "t", .partitions = {{.partition_index = 0, .replicas = Ids{2}}}});
  cluster.handle(Request::of(request, 0));
  cluster.run_for(70s);
  EXPECT_EQ(cluster.throttles().at("2 follower.replication.throttled.rate"), "7");
  EXPECT_EQ(cluster.image.configs.of_broker(NodeId(2)).at(owner_mark), "tool");
}

TEST(BalancerThrottles, while_a_command_runs_no_move_starts_and_lost_entries_are_restored) {
  BalancedCluster cluster(2, "repair");
  begin_move(cluster);
  set_commands_throttle(cluster, "t", 9);
  cluster.cordoned = {};
  cluster.run_for(250ms);
  cluster.create("later", 1, {1});
  cluster.cordoned = {1};
  cluster.run_for(55s);
  EXPECT_EQ(cluster.throttles().at("t follower.replication.throttled.replicas"), "2147483647:2147483647,9:2,0:2");
  EXPECT_EQ(cluster.reassignments(), 1);
  cluster.run_for(10s);
  EXPECT_EQ(cluster.throttles().at("t follower.replication.throttled.replicas"), "2147483647:2147483647,0:2");
  EXPECT_EQ(cluster.reassignments(), 2);
}

TEST(BalancerThrottles, a_topics_list_stays_within_the_size_of_a_setting_over_several_plans) {
  BalancedCluster cluster(4, "repair");
  cluster.set("max.moves.per.broker", "100000");
  cluster.create("t", 1000, {1, 2, 3});
  cluster.replicas_catch_up = false;
  cluster.cordoned = {1};
  cluster.run_for(25s);
  EXPECT_EQ(cluster.reassignments(), balance::Executor::max_list_entries / 4);
}

TEST(BalancerThrottles, a_running_commands_rate_does_not_starve_the_controllers_move) {
  BalancedCluster cluster(2, "repair");
  begin_move(cluster);
  set_commands_throttle(cluster, "t", 9);
  cluster.loads["t"] = {.bytes = 1000, .bytes_per_second = 30};
  cluster.run_for(3s);
  EXPECT_EQ(cluster.throttles().at("2 follower.replication.throttled.rate"), "56");
  EXPECT_EQ(cluster.image.configs.of_broker(NodeId(2)).at(owner_mark), "tool");
}

}  // namespace balancer_throttles_test
}  // namespace castellan::controller
