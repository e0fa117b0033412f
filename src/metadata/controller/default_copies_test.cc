// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The replication factor and the minimum ISR where no operator has chosen them.

#include <gtest/gtest.h>

#include "common/config/min_isr.h"
#include "metadata/controller/features.h"
#include "metadata/controller/test_cluster.h"
#include "protocol/wire/messages/alter_configs_request.h"
#include "protocol/wire/messages/alter_partition_reassignments_request.h"
#include "protocol/wire/messages/incremental_alter_configs_request.h"

namespace castellan::controller {
namespace default_copies_test {

struct Cluster : TestCluster {
  explicit Cluster(int32_t brokers, const config::ConfigMap& file = {})
      : TestCluster({{"metadata.version", 33}, {"eligible.leader.replicas.version", 1}}, file) {
    ControllerResult bootstrap;
    append_cluster_min_isr(context(), 1, false, bootstrap.records);
    take(std::move(bootstrap));
    for (int32_t id = 1; id <= brokers; ++id) add_castellan(id);
  }

  void add_castellan(int32_t id) {
    auto request = registration_of(id);
    request.features.push_back({std::string(image::default_copies_feature), 0, 1});
    ASSERT_EQ(register_broker(request).error_code, 0);
    unfence(id);
  }
  void report(int32_t id, const wire::FileSettings& settings) {
    auto request = heartbeat_of(id);
    wire::add_file_settings(request.unknown_tagged_fields, settings);
    heartbeat(request);
  }
  template <class Request>
  void alter_cluster(const std::string& value) {
    Request request;
    request.resources.push_back({.resource_type = 4, .configs = {{.name = "min.insync.replicas", .value = value}}});
    begin(request);
  }
  std::optional<int32_t> chosen() const { return config::chosen_min_isr({}, image.configs.of_cluster()); }
  int16_t default_factor() { return create_topic(fmt::format("t{}", ++topics), 1, -1).replication_factor; }
  Ids elr_of_lone_leader(const std::string& topic) {
    EXPECT_EQ(alter_isr(topic, {1, 2}).error_code, 0);
    EXPECT_EQ(alter_isr(topic, {1}).error_code, 0);
    return ids(partition(topic).elr());
  }

  int topics = 0;
};

TEST(DefaultCopies, a_new_topic_has_three_replicas_or_one_on_each_broker) {
  Cluster cluster(0);
  for (const int32_t brokers : {1, 2, 3, 4}) {
    cluster.add_castellan(brokers);
    EXPECT_EQ(cluster.default_factor(), std::min(brokers, 3));
  }
}

TEST(DefaultCopies, a_restart_does_not_lower_the_factor) {
  Cluster cluster(3);
  cluster.create_assigned("led", {{3, 1}});
  cluster.fence(2);
  auto leaving = cluster.heartbeat_of(3);
  leaving.want_shut_down = true;
  ASSERT_FALSE(cluster.heartbeat(leaving).is_fenced);
  EXPECT_EQ(cluster.default_factor(), 3);
  EXPECT_EQ(ids(cluster.partition("t1").isr()), Ids{1});
}

TEST(DefaultCopies, the_factor_of_a_file_counts_and_that_of_the_controller_comes_first) {
  Cluster unset(3);
  unset.report(2, {.replication_factor = 1});
  EXPECT_EQ(unset.default_factor(), 1);
  Cluster chosen(3, {{"default.replication.factor", "2"}});
  chosen.report(2, {.replication_factor = 1});
  EXPECT_EQ(chosen.default_factor(), 2);
}

TEST(DefaultCopies, the_elr_keeps_two_replicas_only_if_each_possible_leader_needs_two) {
  Cluster cluster(3);
  cluster.add_broker(4);
  cluster.create_assigned("three", {{1, 2, 3}});
  cluster.create_assigned("two", {{1, 2}});
  cluster.create_assigned("mixed", {{1, 2, 4}});
  cluster.create_assigned("chosen", {{1, 2, 3}}, {{"min.insync.replicas", "1"}});
  EXPECT_EQ(cluster.elr_of_lone_leader("three"), Ids{2});
  for (const char* topic : {"two", "mixed", "chosen"}) EXPECT_EQ(cluster.elr_of_lone_leader(topic), Ids{}) << topic;
}

TEST(DefaultCopies, an_alteration_to_one_counts_and_clears_the_elr) {
  Cluster cluster(3);
  cluster.create_assigned("t", {{1, 2, 3}});
  ASSERT_EQ(cluster.elr_of_lone_leader("t"), Ids{2});
  cluster.alter_cluster<wire::AlterConfigsRequest>("1");
  EXPECT_EQ(cluster.chosen(), std::nullopt) << "AlterConfigs must repeat the stored value";
  cluster.alter_cluster<wire::IncrementalAlterConfigsRequest>("1");
  EXPECT_EQ(cluster.chosen(), 1);
  EXPECT_TRUE(cluster.partition("t").elr().empty());
  cluster.alter_cluster<wire::AlterConfigsRequest>("1");
  cluster.report(1, {.min_isr = 2});
  EXPECT_EQ(cluster.chosen(), 1);
}

TEST(DefaultCopies, the_file_of_a_broker_replaces_only_a_value_that_nobody_chose) {
  Cluster unset(3);
  unset.report(1, {.min_isr = 2});
  EXPECT_EQ(unset.chosen(), 2);
  Cluster chosen(3, {{"min.insync.replicas", "1"}});
  chosen.report(1, {.min_isr = 2});
  EXPECT_EQ(chosen.chosen(), 1);
}

TEST(DefaultCopies, a_new_target_of_a_reassignment_does_not_raise_the_minimum) {
  Cluster cluster(4);
  cluster.create_assigned("t", {{1, 2}});
  for (const int32_t target : {3, 4}) {
    cluster.begin(wire::AlterPartitionReassignmentsRequest{
        .timeout_ms = 1000, .topics = {{.name = "t", .partitions = {{.replicas = Ids{1, target}}}}}});
  }
  EXPECT_EQ(ids(cluster.partition("t").replicas()), (Ids{1, 4, 2}));
}

}  // namespace default_copies_test
}  // namespace castellan::controller
