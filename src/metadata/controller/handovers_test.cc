// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <gtest/gtest.h>

#include "metadata/controller/test_cluster.h"
#include "protocol/wire/handover.h"
#include "protocol/wire/messages/alter_partition_reassignments_request.h"
#include "protocol/wire/messages/elect_leaders_request.h"

namespace castellan::controller {
namespace handovers_test {

using std::chrono::milliseconds;

// Broker 2 leads the topic, and broker 1 is its preferred leader.
class PlannedChange : public testing::Test {
 protected:
  void SetUp() override {
    for (const int32_t id : {1, 2}) {
      auto request = TestCluster::registration_of(id);
      request.features.push_back({std::string(image::castellan_broker_feature), 0, 1});
      cluster_.register_broker(request);
      cluster_.unfence(id);
    }
    cluster_.create_assigned("t", {{2, 1}});
    ASSERT_TRUE(is_decided(reassignment({1, 2})));
  }

  static wire::AlterPartitionReassignmentsRequest reassignment(Ids replicas) {
    return {.timeout_ms = 1000, .topics = {{.name = "t", .partitions = {{.replicas = std::move(replicas)}}}}};
  }
  static wire::ElectLeadersRequest election() { return {.topic_partitions = std::nullopt, .timeout_ms = 1000}; }
  template <class Message>
  bool is_decided(Message message) {
    Context context = cluster_.context();
    context.postponed_for = {};
    cluster_.take(cluster_.controller.handle(Request::of(std::move(message), Message::info().valid.last), context));
    const bool is_postponed = cluster_.last.is_postponed;
    cluster_.tick();
    return !is_postponed;
  }
  int64_t notice() const { return cluster_.image.cluster.handover_notices.find(NodeId{2})->value; }
  void confirm(int64_t offset) {
    auto request = cluster_.heartbeat_of(2);
    request.unknown_tagged_fields.push_back(wire::encode_handover(offset));
    cluster_.heartbeat(request);
  }
  int32_t leader() const { return cluster_.partition("t").leader().value; }

  TestCluster cluster_{{{"metadata.version", 33}}, {{"leader.imbalance.check.interval.seconds", "5"}}};
};

TEST_F(PlannedChange, an_election_waits_until_the_leader_confirms_this_notice) {
  ASSERT_FALSE(is_decided(election()));
  confirm(notice() - 1);
  EXPECT_FALSE(is_decided(election()));
  confirm(notice());
  EXPECT_TRUE(is_decided(election()));
  EXPECT_EQ(leader(), 1);
}

TEST_F(PlannedChange, a_reassignment_that_removes_the_leader_waits_one_second_for_a_silent_one) {
  ASSERT_FALSE(is_decided(reassignment({1})));
  cluster_.advance(milliseconds(999));
  EXPECT_FALSE(is_decided(reassignment({1})));
  cluster_.advance(milliseconds(1));
  EXPECT_TRUE(is_decided(reassignment({1})));
  EXPECT_EQ(leader(), 1);
}

TEST_F(PlannedChange, an_old_confirmation_does_not_count) {
  ASSERT_FALSE(is_decided(election()));
  const int64_t first = notice();
  confirm(first);
  cluster_.advance(wire::handover_notice_lifetime);
  EXPECT_FALSE(is_decided(election()));
  EXPECT_GT(notice(), first);
}

TEST_F(PlannedChange, the_periodic_election_waits_too) {
  cluster_.advance(milliseconds(5000));
  cluster_.tick();
  ASSERT_EQ(leader(), 2);
  confirm(notice());
  cluster_.advance(milliseconds(10));
  cluster_.tick();
  EXPECT_EQ(leader(), 1);
}

TEST_F(PlannedChange, an_election_waits_for_as_long_as_the_leader_is_preparing) {
  ASSERT_FALSE(is_decided(election()));
  for (int turn = 0; turn < 10; ++turn) {
    cluster_.advance(milliseconds(500));
    cluster_.heartbeat(cluster_.heartbeat_of(1));
    confirm(-1);
    ASSERT_FALSE(is_decided(election()));
  }
  confirm(notice());
  EXPECT_TRUE(is_decided(election()));
}

TEST_F(PlannedChange, a_confirmation_of_the_previous_process_does_not_count) {
  ASSERT_FALSE(is_decided(election()));
  const int64_t first = notice();
  confirm(first);
  cluster_.image.cluster.brokers.mutate(NodeId{2})->epoch = BrokerEpoch{first + 1};
  EXPECT_FALSE(is_decided(election()));
  EXPECT_GT(notice(), first);
}

}  // namespace handovers_test
}  // namespace castellan::controller
