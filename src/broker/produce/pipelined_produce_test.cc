// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// When a Produce request lets the next one of its connection in, and what that one may append.

#include <gtest/gtest.h>

#include "broker/testing/test_cluster.h"
#include "common/base/planted_fault.h"

namespace castellan::broker {
namespace pipelined_produce_test {

using std::chrono::milliseconds;
using Values = std::vector<std::string>;
using Errors = std::vector<ErrorCode>;
using enum ErrorCode;

// Broker 1 leads both topics. Topic "a" has the follower 2, and "b" the follower 3.
class PipelinedProduce : public testing::Test {
 protected:
  void SetUp() override {
    cluster_.create_topic("a", {1, 2});
    cluster_.create_topic("b", {1, 3});
    for (const char* topic : {"a", "b"}) ASSERT_EQ(cluster_.produce(1, topic, "first"), NONE);
  }

  std::shared_ptr<TestRequest> send(const Values& topics, int32_t sequence) {
    const std::string value = std::to_string(sequence);
    const Bytes records = batch_of(
        {value}, is_idempotent_ ? record::BatchOptions{.producer_id = 5, .producer_epoch = 0, .base_sequence = sequence}
                                : record::BatchOptions{});
    wire::ProduceRequest body{.acks = -1, .timeout_ms = 5000};
    for (const std::string& topic : topics) body.topic_data.push_back(produce(topic, 0, records).topic_data.front());
    auto request = std::make_shared<TestRequest>(wire::ProduceRequest::info(), &body, 9);
    request->connection_place = &connection_;
    cluster_.at(1).handle(request);
    cluster_.pass(milliseconds(1));
    return request;
  }
  Errors errors_of(const TestRequest& request) {
    for (int step = 0; step < 1000 && !request.answered(); ++step) cluster_.pass(milliseconds(50));
    Errors errors;
    for (const auto& topic : TestBroker::read<wire::ProduceResponse>(request).responses)
      errors.push_back(static_cast<ErrorCode>(topic.partition_responses.at(0).error_code));
    return errors;
  }

  bool is_idempotent_ = true;
  std::shared_ptr<void> connection_;
  TestCluster cluster_{3, {{"replica.socket.timeout.ms", "600"}, {"replica.fetch.backoff.ms", "50"}}};
};

TEST_F(PipelinedProduce, appends_the_next_batch_while_the_first_waits_for_its_follower) {
  cluster_.cut_off(2);
  const auto first = send({"a"}, 0);
  ASSERT_TRUE(first->released);
  const auto second = send({"a"}, 1);
  EXPECT_EQ(cluster_.values(1, "a"), (Values{"first", "0", "1"}));
  EXPECT_FALSE(first->answered() || second->answered());
  cluster_.reconnect(2);
  EXPECT_EQ(errors_of(*first), Errors{NONE});
  EXPECT_EQ(errors_of(*second), Errors{NONE});
}

TEST_F(PipelinedProduce, keeps_one_batch_of_each_partition_in_the_log_without_a_producer_id) {
  is_idempotent_ = false;
  cluster_.cut_off(2);
  const std::vector requests{send({"a"}, 0), send({"a"}, 1), send({"b"}, 2), send({"a"}, 3), send({"b"}, 4)};
  cluster_.run_for(milliseconds(400));
  EXPECT_TRUE(std::ranges::all_of(requests, &TestRequest::released));
  EXPECT_EQ(cluster_.values(1, "a"), (Values{"first", "0"}));
  EXPECT_EQ(cluster_.values(1, "b"), (Values{"first", "2"})) << "the response for 2 waits behind that for 0";
  cluster_.reconnect(2);
  for (const auto& request : requests) EXPECT_EQ(errors_of(*request), Errors{NONE});
  EXPECT_EQ(cluster_.values(2, "a"), (Values{"first", "0", "1", "3"}));
  EXPECT_EQ(cluster_.values(3, "b"), (Values{"first", "2", "4"}));
}

TEST_F(PipelinedProduce, keeps_one_batch_in_the_log_if_a_replica_may_not_recognise_retries) {
  cluster_.drop_features(2);
  cluster_.cut_off(2);
  const auto first = send({"a"}, 0);
  const auto second = send({"a"}, 1);
  EXPECT_FALSE(second->released);
  EXPECT_EQ(cluster_.values(1, "a"), (Values{"first", "0"}));
  cluster_.reconnect(2);
  EXPECT_EQ(errors_of(*first), Errors{NONE});
  EXPECT_EQ(errors_of(*second), Errors{NONE});
}

TEST_F(PipelinedProduce, does_not_release_a_request_with_a_refused_batch) {
  cluster_.cut_off(2);
  const auto request = send({"a", "unknown"}, 0);
  EXPECT_FALSE(request->answered());
  EXPECT_FALSE(request->released);
}

TEST_F(PipelinedProduce, the_test_above_finds_its_planted_fault) {
  const ScopedFault fault(Fault::refused_request_released);
  cluster_.cut_off(2);
  EXPECT_TRUE(send({"a", "unknown"}, 0)->released);
}

TEST_F(PipelinedProduce, holds_a_batch_back_while_the_log_may_have_lost_the_one_before) {
  ASSERT_EQ(errors_of(*send({"a", "b"}, 0)), (Errors{NONE, NONE}));
  cluster_.cut_off(2);
  cluster_.cut_off(3);
  const auto first = send({"a", "b"}, 1);
  cluster_.elect("a", 2, {1, 2});
  cluster_.reconnect(2);
  cluster_.run_for(milliseconds(2000));
  ASSERT_EQ(cluster_.values(1, "a"), (Values{"first", "0"}));
  cluster_.elect("a", 1, {1, 2});
  const auto second = send({"a"}, 2);
  cluster_.run_for(milliseconds(400));
  EXPECT_FALSE(second->answered() || second->released);
  cluster_.reconnect(3);
  EXPECT_EQ(errors_of(*first), (Errors{NOT_LEADER_OR_FOLLOWER, NONE}));
  EXPECT_EQ(errors_of(*second), Errors{NOT_LEADER_OR_FOLLOWER});
  for (const int32_t sequence : {1, 2}) EXPECT_EQ(errors_of(*send({"a"}, sequence)), Errors{NONE});
  EXPECT_EQ(cluster_.values(2, "a"), (Values{"first", "0", "1", "2"}));
}

TEST_F(PipelinedProduce, goes_on_through_a_new_epoch_of_the_same_leader) {
  cluster_.cut_off(2);
  const auto first = send({"a"}, 0);
  cluster_.elect("a", 1, {1, 2});
  EXPECT_TRUE(send({"a"}, 1)->released);
}

TEST(PipelinedProduceWithQuota, releases_only_within_the_quota) {
  TestBroker test;
  test.start();
  test.create_topic("t", 1);
  wire::ClientQuotaRecord quota{.key = "producer_byte_rate", .value = 100};
  quota.entity.push_back({.entity_type = "client-id", .entity_name = "test"});
  test.apply(quota, 0);
  test.publish();
  std::shared_ptr<void> connection;
  const auto is_released = [&](size_t bytes) {
    const Bytes records = batch_of({std::string(bytes, 'x')});
    const auto body = produce("t", 0, records);
    const auto request = std::make_shared<TestRequest>(wire::ProduceRequest::info(), &body, 9);
    request->connection_place = &connection;
    test.broker->handle(request);
    test.pass(milliseconds(1));
    EXPECT_TRUE(request->answered());
    return request->released;
  };
  EXPECT_TRUE(is_released(10));
  EXPECT_FALSE(is_released(100'000));
}

}  // namespace pipelined_produce_test
}  // namespace castellan::broker
