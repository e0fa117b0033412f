// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What seeds of the whole cluster have found, as scenarios: a seed has another run after each change of the broker.

#include <gtest/gtest.h>
#include <spdlog/spdlog.h>

#include "sim/cluster/cluster.h"
#include "sim/workloads/workloads.h"

namespace castellan::sim::cluster {
namespace idle_partition_test {

using std::chrono::seconds;

Plan two_replicas() {
  Plan plan{.brokers = 2, .log_directories = 2, .replication_factor = 2, .page_bytes = 1, .retention_ms = 1500};
  plan.topics = {{std::string(events_topic), 2, {{"min.insync.replicas", "2"}, {"retention.ms", "1500"}}},
                 {std::string(table_topic), 1, {{"min.insync.replicas", "2"}, {"cleanup.policy", "compact"}}}};
  return plan;
}

class IdlePartition : public testing::Test {
 protected:
  void SetUp() override {
    spdlog::set_level(spdlog::level::off);
    cluster.start_all();
    ASSERT_TRUE(becomes_healthy());
    workloads.admin.create_planned_topics();
    ASSERT_TRUE(environment.run_until([&] { return workloads.admin.has_planned_topics(); }, seconds(10)));
    workloads.start();
    environment.run_for(seconds(1));
  }
  void TearDown() override { spdlog::set_level(level); }
  bool becomes_healthy() {
    return environment.run_until([&] { return cluster.unhealthy_because().empty(); }, seconds(20));
  }
  void expect_progress() {
    workloads.expect_progress();
    EXPECT_TRUE(environment.run_until([&] { return workloads.lacks_progress().empty(); }, seconds(20)))
        << workloads.lacks_progress();
  }

  const spdlog::level::level_enum level = spdlog::get_level();
  const TopicPartition name{std::string(events_topic), 0};
  Environment environment{1, two_replicas(), nullptr};
  Cluster cluster{environment};
  Workloads workloads{environment, cluster, Prng(1)};
};

// The copy of an empty log knows no epoch, so the follower's fetch position changes without a new offset.
TEST_F(IdlePartition, a_follower_whose_empty_log_has_moved_fetches_the_next_records) {
  workloads.clients.idle_until = environment.schedule.now() + seconds(8);
  environment.run_for(seconds(4));
  const int follower = cluster.metadata(name).replicas()[1].value;
  ASSERT_EQ(cluster.log_of(follower, name)->segments().bytes(), 0U);
  const std::string folder = cluster.log_of(follower, name)->folder().directory();
  ASSERT_TRUE(environment.run_until(
      [&] {
        if (workloads.admin.idle()) workloads.admin.move(follower, name.topic, name.index);
        environment.run_for(std::chrono::milliseconds(200));
        return cluster.log_of(follower, name)->folder().directory() != folder;
      },
      seconds(3)));
  expect_progress();
}

// A lack of descriptors can leave such a folder behind.
TEST_F(IdlePartition, a_running_broker_opens_an_empty_folder_without_a_sync_on_its_event_loop) {
  ASSERT_TRUE(cluster.broker(2).disk().memory().make_directories("/data1/new-0"));
  workloads.admin.create_topic({.name = "new"}, {{1, 2}});
  EXPECT_TRUE(environment.run_until([&] { return cluster.log_of(2, {"new", 0}) != nullptr; }, seconds(5)))
      << environment.report.violation().value_or(Violation{}).what;
  EXPECT_TRUE(becomes_healthy());
}

// No record can come while it is out of the ISR, and a fetch session omits a partition without news.
TEST_F(IdlePartition, a_leader_that_resigns_in_an_epoch_without_records_joins_the_isr_again) {
  const TopicPartition table{std::string(table_topic), 0};  // retention would be news
  BrokerMachine& preferred = cluster.broker(cluster.metadata(table).replicas()[0].value);
  // It leads every partition, so that its first fetch from the other broker begins a session.
  for (const TopicPartition& each : cluster.partitions()) {
    ASSERT_TRUE(environment.run_until(
        [&] {
          if (!workloads.admin.idle()) return false;
          if (cluster.metadata(each).replicas()[0].value == preferred.id()) return true;
          workloads.admin.reassign(each.topic, each.index);
          return false;
        },
        seconds(10)));
  }
  workloads.clients.idle_until = environment.schedule.now() + seconds(8);
  environment.run_for(seconds(1));
  preferred.stop([&] { preferred.start(); });
  ASSERT_TRUE(becomes_healthy());
  workloads.admin.elect_preferred_leaders();
  ASSERT_TRUE(
      environment.run_until([&] { return cluster.metadata(table).leader().value == preferred.id(); }, seconds(2)));
  for (const std::string& directory : environment.plan.directories())
    preferred.disk().faults(directory) = {.free_pages = 0, .loses_freed_pages = true};
  ASSERT_TRUE(environment.run_until([&] { return cluster.metadata(table).isr().size() == 1; }, seconds(10)));
  environment.run_for(seconds(2));
  preferred.disk().clear_faults();
  EXPECT_TRUE(becomes_healthy()) << cluster.unhealthy_because();
  expect_progress();
}

TEST_F(IdlePartition, the_empty_folder_of_an_interrupted_move_is_removed_at_the_next_start) {
  const std::string folder = "/data1/events-0.a0e0fc7cf97b4720a2007a857118052e-future";
  BrokerMachine& broker = cluster.broker(1);
  broker.kill();
  ASSERT_TRUE(broker.disk().make_directories(folder));
  broker.start();
  EXPECT_TRUE(environment.run_until([&] { return !broker.disk().exists(folder); }, seconds(10)));
}

}  // namespace idle_partition_test
}  // namespace castellan::sim::cluster
