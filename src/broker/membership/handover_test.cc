// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/membership/handover.h"

#include <gtest/gtest.h>

#include "broker/testing/test_cluster.h"

namespace castellan::broker {
namespace handover_test {

using std::chrono::milliseconds;

class LeaderHandover : public testing::Test {
 protected:
  void SetUp() override {
    cluster_.create_topic("t", {1, 2});
    ASSERT_EQ(cluster_.produce(1, "t", "first"), ErrorCode::NONE);
    cluster_.cut_off(2);
    ASSERT_EQ(cluster_.produce(1, "t", "early", 1), ErrorCode::NONE);
    cluster_.at(1).handover().prepare([this] { is_ready_ = true; });
    const auto body = produce("t", 0, records_, 1);
    late_ = std::make_shared<TestRequest>(wire::ProduceRequest::info(), &body, 9);
    cluster_.at(1).handle(late_);
    cluster_.pass(milliseconds(1));
  }
  void run_until_both_end() {
    for (int step = 0; step < 110 && !(is_ready_ && late_->answered()); ++step) cluster_.pass(milliseconds(10));
    ASSERT_TRUE(is_ready_ && late_->answered());
    EXPECT_EQ(TestBroker::read<wire::ProduceResponse>(*late_).responses.at(0).partition_responses.at(0).error_code, 0);
  }

  TestCluster cluster_{2, {{"replica.socket.timeout.ms", "600"}, {"replica.fetch.backoff.ms", "50"}}};
  Bytes records_ = batch_of({"late"});
  std::shared_ptr<TestRequest> late_;
  bool is_ready_ = false;
};

TEST_F(LeaderHandover, is_ready_and_acknowledges_when_the_isr_has_the_records) {
  EXPECT_FALSE(is_ready_ || late_->answered());
  cluster_.reconnect(2);
  run_until_both_end();
  EXPECT_EQ(cluster_.values(2, "t"), (std::vector<std::string>{"first", "early", "late"}));
}

TEST_F(LeaderHandover, waits_one_second_for_a_follower_that_hangs_and_ends_after_five) {
  cluster_.pass(milliseconds(900));
  EXPECT_FALSE(is_ready_ || late_->answered());
  run_until_both_end();
  cluster_.run_for(milliseconds(5000));
  EXPECT_FALSE(cluster_.at(1).handover().is_expected());
}

TEST(SlowHandover, lasts_while_a_follower_is_copying) {
  TestCluster cluster(2, {{"replica.socket.timeout.ms", "600"}, {"replica.fetch.backoff.ms", "50"}});
  cluster.create_topic("t", {1, 2});
  ASSERT_EQ(cluster.produce(1, "t", "first"), ErrorCode::NONE);
  cluster.cut_off(2);
  for (int count = 0; count < 200; ++count) ASSERT_EQ(cluster.produce(1, "t", "backlog", 1), ErrorCode::NONE);
  bool is_ready = false;
  cluster.at(1).handover().prepare([&] { is_ready = true; });
  // The follower's progress is reported by hand, one record in each 100 ms.
  auto request = fetch("t", 0, 0);
  request.replica_id = 2;
  for (int64_t offset = 1; offset <= 60; ++offset) {
    request.topics.at(0).partitions.at(0).fetch_offset = offset;
    cluster.call<wire::FetchResponse>(1, request, 12);
    cluster.pass(milliseconds(100));
  }
  EXPECT_FALSE(is_ready);
  EXPECT_TRUE(cluster.at(1).handover().is_expected());
  cluster.reconnect(2);
  cluster.run_for(milliseconds(1000));
  EXPECT_TRUE(is_ready);
  EXPECT_EQ(cluster.values(2, "t").size(), 201U);
}

}  // namespace handover_test
}  // namespace castellan::broker
