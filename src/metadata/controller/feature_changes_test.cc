// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Feature changes that must leave a cluster no worse off: disabling eligible leader replicas, and upgrades while a
// controller has left.

#include "metadata/controller/test_features.h"

namespace castellan::controller {
namespace feature_changes_test {

using enum FeatureCluster::Type;

// A partition on brokers 1 and 2, with min.insync.replicas=2.
class DisablingElr : public testing::Test, public FeatureCluster {
 protected:
  DisablingElr() : FeatureCluster({{version, 33}, {elr, 1}}) {}
  void SetUp() override {
    add_broker(1);
    add_broker(2);
    create_assigned("t", {{1, 2}}, {{"min.insync.replicas", "2"}});
  }
  void restart(int32_t id, bool is_clean) {
    advance(std::chrono::minutes(1));
    auto registration = registration_of(id, 2);
    registration.previous_broker_epoch = is_clean ? image.cluster.broker(NodeId{id})->epoch.value : -1;
    ASSERT_EQ(register_broker(registration).error_code, 0);
  }
  void disable() {
    ASSERT_TRUE(update({{elr, 0}}, safe)) << message;
    // So a controller that starts from a snapshot decides the same.
    EXPECT_TRUE(image::check_invariants(image));
    EXPECT_TRUE(image::check_partition_invariants(image));
  }
};

TEST_F(DisablingElr, leaves_a_partition_with_a_leader_as_it_is) {
  fence(2);
  ASSERT_EQ(ids(partition("t").elr()), Ids{2});
  disable();
  EXPECT_EQ(ids(partition("t").isr()), Ids{1});
}

TEST_F(DisablingElr, lets_the_first_eligible_replica_that_returns_lead_alone) {
  fence(2);
  fence(1);
  disable();
  EXPECT_EQ(ids(partition("t").isr()), (Ids{1, 2}));
  restart(2, true);
  unfence(2);
  EXPECT_EQ(partition("t").leader(), NodeId{2});
  EXPECT_EQ(ids(partition("t").isr()), Ids{2});
}

TEST_F(DisablingElr, and_enabling_it_again_still_lets_the_first_that_returns_lead) {
  fence(2);
  fence(1);
  disable();
  ASSERT_TRUE(update({{elr, 1}}, upgrade));
  restart(2, true);
  unfence(2);
  EXPECT_EQ(partition("t").leader(), NodeId{2});
  EXPECT_EQ(ids(partition("t").isr()), Ids{2});
  EXPECT_EQ(ids(partition("t").elr()), Ids{1});
}

TEST_F(DisablingElr, does_not_elect_a_replica_that_crashed_while_another_is_eligible) {
  fence(2);
  fence(1);
  disable();
  restart(2, false);
  unfence(2);
  EXPECT_EQ(partition("t").leader(), no_node);
  unfence(1);
  EXPECT_EQ(partition("t").leader(), NodeId{1});
}

TEST_F(DisablingElr, falls_back_on_the_last_known_leader) {
  fence(2);
  fence(1);
  restart(1, false);
  restart(2, false);
  ASSERT_TRUE(partition("t").elr().empty());
  disable();
  unfence(1);
  EXPECT_EQ(partition("t").leader(), NodeId{1});
}

TEST_F(DisablingElr, is_refused_for_a_partition_that_nobody_could_lead) {
  fence(2);
  fence(1);
  put(wire::ClearElrRecord{});
  EXPECT_FALSE(update({{elr, 0}}, unsafe));
  EXPECT_TRUE(says("t-0. Elect leaders with kafka-leader-election.sh"));
}

TEST_F(DisablingElr, must_come_before_or_with_a_level_that_lacks_it) {
  EXPECT_FALSE(lower_to(22));
  EXPECT_TRUE(says("--feature eligible.leader.replicas.version=0"));
  fence(2);
  fence(1);
  EXPECT_TRUE(update({{version, 7}, {elr, 0}}, unsafe));
  EXPECT_TRUE(image::check_invariants(image));
  EXPECT_EQ(ids(partition("t").isr()), (Ids{1, 2}));
}

TEST(DepartedController, blocks_an_upgrade_only_as_a_voter_or_while_it_fetches) {
  FeatureCluster cluster({{"metadata.version", 25}});
  cluster.add_controller(8, 25);
  cluster.is_fetching = [](NodeId) { return true; };
  EXPECT_FALSE(cluster.update({{cluster.version, 33}}, upgrade));
  EXPECT_TRUE(cluster.says("Controller 8 only supports versions 7-25. Restart it"));
  cluster.is_fetching = [](NodeId) { return false; };
  cluster.voters.emplace_back(8);
  EXPECT_FALSE(cluster.update({{cluster.version, 33}}, upgrade));
  cluster.voters.pop_back();
  EXPECT_TRUE(cluster.update({{cluster.version, 33}}, upgrade));
  EXPECT_TRUE(cluster.says("do not fetch: controller 8."));
}

TEST(DepartedController, is_not_mistaken_for_the_broker_that_has_its_id_now) {
  FeatureCluster cluster({{"metadata.version", 25}});
  cluster.add_controller(8, 25);
  cluster.add_broker(8);
  EXPECT_TRUE(cluster.update({{cluster.version, 33}}, upgrade));
}

TEST(FeatureRefusals, name_the_way_out) {
  FeatureCluster cluster({{"metadata.version", 22}});
  for (const auto& [name, level, type, words] :
       std::vector<std::tuple<std::string, int16_t, FeatureCluster::Type, std::string>>{
           {cluster.version, 34, upgrade, "only supports versions 7-33"},
           {cluster.version, 99, upgrade, "kafka-features.sh describe"},
           {cluster.version, 21, upgrade, "use kafka-features.sh downgrade"},
           {cluster.version, 23, safe, "use kafka-features.sh upgrade"},
           {cluster.elr, 1, upgrade, "level 23. Upgrade that feature first"},
           {"kraft.version", 0, unsafe, "leave kraft.version out"},
           {std::string(40'000, 'x'), 0, safe, "kafka-features.sh describe lists"}}) {
    EXPECT_FALSE(cluster.update({{name, level}}, type));
    EXPECT_TRUE(cluster.says(words));
  }
}

}  // namespace feature_changes_test
}  // namespace castellan::controller
