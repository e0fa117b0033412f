// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/departure_order.h"

#include "metadata/controller/test_cluster.h"

namespace castellan::controller {
namespace departure_order_test {

using namespace std::chrono_literals;

constexpr int32_t own_id = 100;
const int16_t refused = number(ErrorCode::DUPLICATE_BROKER_REGISTRATION);

// The controller's own broker and the brokers 1 and 2 have topic t. The controller has just taken over.
class DepartureOrder : public testing::Test {
 protected:
  DepartureOrder()
      : cluster_({{"metadata.version", 33}, {"eligible.leader.replicas.version", 1}},
                 {{"metadata.max.idle.interval.ms", "0"}}) {
    for (const int32_t id : {1, 2, own_id}) cluster_.add_broker(id);
    cluster_.create_assigned("t", {{2, 1, own_id}}, {{"min.insync.replicas", "2"}});
    cluster_.fail_over();
  }

  int16_t restart(int32_t id) {
    cluster_.from_this_process = id == own_id;
    return cluster_.register_broker(TestCluster::registration_of(id, 2)).error_code;
  }
  void pass(std::chrono::milliseconds time) {
    cluster_.advance(time);
    cluster_.tick();
  }
  bool is_fenced(int32_t id) const { return cluster_.image.cluster.broker(NodeId{id})->fenced; }

  TestCluster cluster_;
};

TEST_F(DepartureOrder, a_silent_broker_leaves_first_and_is_not_eligible) {
  EXPECT_EQ(restart(own_id), refused);
  EXPECT_TRUE(cluster_.last.notes.back().contains("until broker 2 has contacted this controller or is fenced"));
  EXPECT_EQ(restart(1), refused);
  pass(9001ms);
  EXPECT_TRUE(is_fenced(2));
  EXPECT_FALSE(is_fenced(1)) << "its session ended first, by its lower id";
  EXPECT_GT(cluster_.controller.next_deadline(), cluster_.now.monotonic);
  pass(100ms);
  EXPECT_EQ(ids(cluster_.partition("t").elr()), (Ids{1, own_id}));
  EXPECT_EQ(restart(own_id), 0);
  EXPECT_EQ(restart(1), 0);
  EXPECT_TRUE(cluster_.partition("t").elr().empty());
}

TEST_F(DepartureOrder, crash_detection_does_not_change_the_order) {
  EXPECT_EQ(restart(1), refused);
  const BrokerEpoch epoch = cluster_.image.cluster.broker(NodeId{1})->epoch;
  cluster_.take(cluster_.controller.fence_gone(cluster_.context(), NodeId{1}, epoch));
  pass(1s);
  EXPECT_FALSE(is_fenced(1));
  cluster_.heartbeat(cluster_.heartbeat_of(2));
  pass(100ms);
  EXPECT_TRUE(is_fenced(1));
}

TEST_F(DepartureOrder, one_member_that_sends_heartbeats_ends_the_wait) {
  cluster_.heartbeat(cluster_.heartbeat_of(1));
  EXPECT_EQ(restart(own_id), 0);
}

TEST_F(DepartureOrder, brokers_that_have_all_restarted_do_not_wait_for_each_other) {
  for (const int32_t id : {1, 2}) EXPECT_EQ(restart(id), refused);
  EXPECT_EQ(restart(own_id), 0);
}

TEST_F(DepartureOrder, a_silent_broker_outside_the_isr_is_not_awaited) {
  cluster_.apply({.version = 0,
                  .message = wire::PartitionChangeRecord{.partition_id = 0,
                                                         .topic_id = cluster_.image.topics.by_name("t")->id.value,
                                                         .isr = {{own_id}},
                                                         .leader = own_id}});
  EXPECT_EQ(restart(own_id), 0);
}

TEST_F(DepartureOrder, a_registration_is_postponed_before_it_is_refused) {
  cluster_.from_this_process = true;
  Context context = cluster_.context();
  context.postponed_for = 500ms;
  const auto request = Request::of(TestCluster::registration_of(own_id, 2), 4);
  EXPECT_TRUE(cluster_.controller.handle(request, context).is_postponed);
}

}  // namespace departure_order_test
}  // namespace castellan::controller
