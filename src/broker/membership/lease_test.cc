// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/membership/lease.h"

#include <gtest/gtest.h>

#include "broker/testing/test_cluster.h"
#include "protocol/wire/messages/allocate_producer_ids_request.h"
#include "protocol/wire/messages/describe_configs_request.h"
#include "protocol/wire/messages/describe_configs_response.h"
#include "protocol/wire/messages/describe_topic_partitions_request.h"
#include "protocol/wire/messages/describe_topic_partitions_response.h"
#include "protocol/wire/messages/metadata_request.h"
#include "protocol/wire/messages/metadata_response.h"

namespace castellan::broker {
namespace lease_test {

using namespace std::chrono_literals;

class LeaseTest : public testing::Test {
 protected:
  explicit LeaseTest(const config::ConfigMap& settings = {}) : cluster_(3, settings) {
    cluster_.create_topic("t", {1, 2, 3});
    cluster_.create_topic("alone", {1});
    run(1s);
  }

  void run(std::chrono::milliseconds time) {
    for (; time > 0ms; time -= 50ms) cluster_.pass(50ms);
  }
  bool held() { return cluster_.at(1).lease().is_held(cluster_.at(1).now()); }
  bool isolated() { return cluster_.at(1).lease().is_isolated(cluster_.partition(1, "t"), cluster_.at(1).now()); }
  // Long enough for the lease to end and for followers that do not fetch to be missed.
  void silence_controller() {
    cluster_.controller(1).silent = true;
    run(8s);
    ASSERT_FALSE(held());
  }
  std::shared_ptr<TestRequest> send(const std::string& topic, int16_t acks, int32_t timeout_ms = 30'000) {
    auto body = produce(topic, 0, batch_, acks);
    body.timeout_ms = timeout_ms;
    auto request = std::make_shared<TestRequest>(wire::ProduceRequest::info(), &body, 9);
    cluster_.at(1).handle(request);
    return request;
  }
  void fetch_as(int32_t replica, int32_t max_wait_ms) {
    auto body = fetch("t", 0, 0, 1, max_wait_ms);
    body.replica_id = replica;
    cluster_.at(1).handle(std::make_shared<TestRequest>(wire::FetchRequest::info(), &body, 12));
  }
  static ErrorCode error(const std::shared_ptr<TestRequest>& request) {
    return request->answer ? error_of(TestBroker::read<wire::ProduceResponse>(*request)) : ErrorCode::REQUEST_TIMED_OUT;
  }
  int32_t leader_in_metadata(const std::string& topic) {
    wire::MetadataRequest request;
    request.topics.emplace().emplace_back().name = topic;
    const auto partition = cluster_.call<wire::MetadataResponse>(1, request, 12).topics.at(0).partitions.at(0);
    EXPECT_EQ(partition.error_code == static_cast<int16_t>(ErrorCode::LEADER_NOT_AVAILABLE), partition.leader_id < 0);
    const auto described = cluster_.call<wire::DescribeTopicPartitionsResponse>(
        1, wire::DescribeTopicPartitionsRequest{.topics = {{.name = topic}}}, 0);
    EXPECT_EQ(described.topics.at(0).partitions.at(0).leader_id, partition.leader_id);
    return partition.leader_id;
  }
  auto requests(int16_t key) {
    return std::ranges::count(cluster_.controller(1).requests, key, &io::ControllerRequest::api_key);
  }
  // Broker 1 reports the controller's id, and the controller has this session timeout.
  void describe_session_timeout(std::string value) {
    auto& controller = cluster_.controller(1);
    controller.on_call = [others = controller.on_call, value = std::move(value)](const io::ControllerRequest& request) {
      if (request.api_key != wire::DescribeConfigsRequest::info().key) return others(request);
      wire::DescribeConfigsResponse response;
      response.results.emplace_back().configs.push_back({.name = "broker.session.timeout.ms", .value = value});
      return wire::encode_to_bytes(response, request.api_version);
    };
    cluster_.active_controller = NodeId{100};
    run(2s);
    cluster_.at(1).on_controller_disconnected();  // so that the last heartbeat is of this moment
    cluster_.pass(0ms);
    ASSERT_TRUE(held());
  }

  TestCluster cluster_;
  Bytes batch_ = batch_of({"a"});
};

TEST_F(LeaseTest, while_it_is_held_acks_1_waits_for_nobody_and_no_record_is_written_for_it) {
  cluster_.cut_off(3);
  run(10s);
  EXPECT_EQ(error(send("t", 1)), ErrorCode::NONE);
  EXPECT_EQ(leader_in_metadata("t"), 1);
  EXPECT_EQ(requests(wire::AllocateProducerIdsRequest::info().key), 0);
}

TEST_F(LeaseTest, without_it_a_record_is_acknowledged_when_the_followers_have_it) {
  silence_controller();
  const auto request = send("t", 1, 0);
  EXPECT_FALSE(request->answered());
  cluster_.pass(0ms);
  EXPECT_EQ(error(request), ErrorCode::NONE);
  EXPECT_EQ(cluster_.values(3, "t").size(), 1U);
  EXPECT_EQ(cluster_.produce(1, "t", "b"), ErrorCode::NONE);
  EXPECT_EQ(leader_in_metadata("t"), 1);
}

TEST_F(LeaseTest, a_leader_that_is_cut_off_with_one_follower_refuses_records_and_serves_committed_ones) {
  ASSERT_EQ(cluster_.produce(1, "t", "before"), ErrorCode::NONE);
  cluster_.cut_off(3);
  silence_controller();
  EXPECT_EQ(error(send("t", 1)), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(error(send("t", -1)), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_TRUE(send("t", 0)->closed);
  EXPECT_EQ(cluster_.values(1, "t").size(), 1U);
  EXPECT_EQ(leader_in_metadata("t"), 1);
  const auto fetched = cluster_.call<wire::FetchResponse>(1, fetch("t", 0, 0), 12);
  EXPECT_GT(fetched.responses.at(0).partitions.at(0).records.size(), 0U);
  cluster_.reconnect(3);
  run(2s);
  EXPECT_EQ(cluster_.produce(1, "t", "after", 1), ErrorCode::NONE);
}

TEST_F(LeaseTest, a_partition_without_other_replicas_needs_none) {
  cluster_.cut_off(1);
  silence_controller();
  EXPECT_EQ(error(send("alone", 1)), ErrorCode::NONE);
  const auto synced = send("alone", -1);
  run(50ms);
  EXPECT_EQ(error(synced), ErrorCode::NONE);
  EXPECT_EQ(leader_in_metadata("alone"), 1);
}

TEST_F(LeaseTest, a_replica_outside_the_isr_counts_only_if_it_can_be_elected) {
  cluster_.create_topic("eligible", {1, 3});
  cluster_.create_topic("unclean", {1, 3}, {{"unclean.leader.election.enable", "true"}});
  cluster_.cut_off(3);
  cluster_.elect("t", 1, {1, 2});
  cluster_.elect("eligible", 1, {1}, {3});
  cluster_.elect("unclean", 1, {1});
  silence_controller();
  EXPECT_EQ(cluster_.produce(1, "t", "a", 1), ErrorCode::NONE);
  EXPECT_EQ(error(send("eligible", 1)), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(error(send("unclean", 1)), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(error(send("unclean", -1)), ErrorCode::NOT_LEADER_OR_FOLLOWER);
}

TEST_F(LeaseTest, a_request_that_waited_before_the_lease_ended_is_refused_before_its_timeout) {
  cluster_.cut_off(1);
  const auto request = send("t", -1);
  run(8s);
  EXPECT_EQ(error(request), ErrorCode::NOT_LEADER_OR_FOLLOWER);
}

TEST_F(LeaseTest, a_broken_connection_ends_it_and_records_wait_for_its_return) {
  cluster_.cut_off(3);
  run(3s);
  cluster_.at(1).on_controller_disconnected();
  const auto request = send("t", 1);
  EXPECT_FALSE(request->answered());
  cluster_.pass(0ms);
  EXPECT_TRUE(held());
  EXPECT_EQ(error(request), ErrorCode::NONE);
}

TEST_F(LeaseTest, another_controller_ends_it_and_gets_a_heartbeat_at_once) {
  cluster_.at(1).on_controller_changed();
  EXPECT_FALSE(held());
  cluster_.pass(0ms);
  EXPECT_TRUE(held());
}

TEST_F(LeaseTest, a_follower_whose_fetches_wait_longer_than_the_leaders_has_not_stopped) {
  silence_controller();
  cluster_.cut_off(2);
  fetch_as(2, 5000);
  run(5s);
  EXPECT_FALSE(isolated());
  run(2s);
  EXPECT_TRUE(isolated());
}

TEST_F(LeaseTest, a_long_fetch_counts_only_for_its_follower_and_until_its_next_one) {
  fetch_as(2, 30'000);
  silence_controller();
  cluster_.cut_off(2);
  fetch_as(3, 30'000);
  fetch_as(77, 30'000);
  run(2s);
  EXPECT_TRUE(isolated());
}

TEST_F(LeaseTest, it_ends_when_heartbeats_continue_and_metadata_does_not) {
  cluster_.withhold_metadata(1);
  cluster_.elect("t", 2, {1, 2, 3});
  run(7900ms);
  EXPECT_TRUE(held());
  run(100ms);
  EXPECT_FALSE(held());
  run(2s);
  EXPECT_EQ(error(send("t", 1)), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(error(send("alone", 1)), ErrorCode::NONE);
  EXPECT_EQ(leader_in_metadata("t"), -1) << "a controller responds, so the followers may have another leader";
  EXPECT_EQ(leader_in_metadata("alone"), 1);
  cluster_.release_metadata(1);
  EXPECT_TRUE(held());
  EXPECT_EQ(requests(wire::AllocateProducerIdsRequest::info().key), 0);
}

class ShortLagLeaseTest : public LeaseTest {
 protected:
  ShortLagLeaseTest() : LeaseTest(config::ConfigMap{{"replica.lag.time.max.ms", "1000"}}) {}
};

TEST_F(ShortLagLeaseTest, it_ends_when_the_controller_refuses_an_isr_change_for_its_leader_epoch) {
  cluster_.withhold_metadata(1);
  cluster_.elect("t", 2, {1, 2, 3});
  ASSERT_EQ(error(send("t", 1)), ErrorCode::NONE);
  run(2s);
  EXPECT_FALSE(held());
}

TEST_F(LeaseTest, a_failed_heartbeat_ends_it) {
  cluster_.cut_off(1);
  run(2s);
  EXPECT_FALSE(held());
}

TEST_F(LeaseTest, a_woken_leader_acknowledges_nothing_however_late_its_metadata_comes) {
  cluster_.withhold_metadata(1);
  cluster_.elect("t", 2, {2, 3});
  cluster_.advance_clock(20s);
  const auto request = send("t", 1);
  run(10s);  // the controller accepts its heartbeats meanwhile
  EXPECT_EQ(error(request), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(error(send("t", 1)), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(requests(wire::AllocateProducerIdsRequest::info().key), 1);
  cluster_.release_metadata(1);
  EXPECT_TRUE(held());
  EXPECT_EQ(leader_in_metadata("t"), 2);
}

TEST_F(LeaseTest, fetches_that_waited_through_a_pause_acknowledge_nothing) {
  const auto request = send("t", -1);
  cluster_.cut_off(1);
  cluster_.advance_clock(20s);
  for (const int32_t follower : {2, 3}) {
    auto body = fetch("t", 0, 1, 0);
    body.replica_id = follower;
    cluster_.call<wire::FetchResponse>(1, body, 12);
  }
  ASSERT_EQ(cluster_.partition(1, "t").high_watermark(), 1);
  run(2s);
  EXPECT_EQ(error(request), ErrorCode::NOT_LEADER_OR_FOLLOWER);
}

TEST_F(LeaseTest, a_record_from_before_a_pause_is_acknowledged_when_the_followers_continue_to_fetch) {
  silence_controller();
  const auto request = send("t", -1);
  cluster_.advance_clock(20s);
  run(3500ms);
  EXPECT_EQ(error(request), ErrorCode::NONE);
}

TEST_F(LeaseTest, a_pause_is_not_held_against_the_followers) {
  silence_controller();
  cluster_.advance_clock(20s);
  const auto request = send("t", 1);
  run(100ms);
  EXPECT_EQ(error(request), ErrorCode::NONE);
}

TEST_F(LeaseTest, a_refused_confirmation_is_requested_again_with_the_next_heartbeat) {
  cluster_.grants = false;
  cluster_.at(1).on_controller_disconnected();
  run(100ms);
  EXPECT_FALSE(held());
  cluster_.grants = true;
  run(2s);
  EXPECT_TRUE(held());
}

TEST_F(LeaseTest, a_confirmation_by_another_controller_than_the_heartbeats_does_not_count) {
  cluster_.at(1).on_controller_disconnected();
  cluster_.active_controller = NodeId{101};
  cluster_.pass(0ms);
  EXPECT_FALSE(held());
  run(2s);
  EXPECT_TRUE(held());
}

TEST_F(LeaseTest, a_controlled_shutdown_gives_it_up) {
  cluster_.at(1).begin_shutdown([] {});
  EXPECT_FALSE(held());
  run(100ms);
  EXPECT_FALSE(held());
}

TEST_F(LeaseTest, its_length_follows_the_session_timeout_of_the_controller) {
  describe_session_timeout("4000");
  cluster_.controller(1).silent = true;
  run(2950ms);
  EXPECT_TRUE(held());
  run(50ms);
  EXPECT_FALSE(held());
}

TEST_F(LeaseTest, its_length_follows_the_brokers_own_setting_if_the_controller_tells_none) {
  describe_session_timeout("");
  cluster_.controller(1).silent = true;
  run(5950ms);
  EXPECT_TRUE(held());
  run(50ms);
  EXPECT_FALSE(held());
}

class DisabledLeaseTest : public LeaseTest {
 protected:
  DisabledLeaseTest() : LeaseTest(config::ConfigMap{{"castellan.broker.lease.enable", "false"}}) {}
};

TEST_F(DisabledLeaseTest, a_leader_that_is_cut_off_acknowledges_acks_1) {
  cluster_.cut_off(1);
  silence_controller();
  EXPECT_EQ(error(send("t", 1)), ErrorCode::NONE);
  EXPECT_EQ(leader_in_metadata("t"), 1);
}

TEST_F(DisabledLeaseTest, after_a_pause_records_wait_three_seconds_for_the_controller) {
  cluster_.cut_off(1);
  cluster_.advance_clock(20s);
  const auto request = send("t", 1, 0);
  run(2900ms);
  EXPECT_FALSE(request->answered());
  run(100ms);
  EXPECT_EQ(error(request), ErrorCode::NONE);
}

}  // namespace lease_test
}  // namespace castellan::broker
