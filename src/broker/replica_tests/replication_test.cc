// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What replicas of a partition promise, by brokers that copy from each other.

#include <gtest/gtest.h>

#include "broker/testing/test_cluster.h"
#include "protocol/wire/messages/delete_records_request.h"
#include "protocol/wire/messages/delete_records_response.h"

namespace castellan::broker {
namespace replication_test {

using Values = std::vector<std::string>;
using std::chrono::milliseconds;
using std::chrono::seconds;

TEST(Replication, acks_all_means_that_every_replica_in_sync_has_it) {
  TestCluster cluster(3);
  cluster.create_topic("t", {1, 2, 3});
  EXPECT_EQ(cluster.produce(1, "t", "a"), ErrorCode::NONE);
  for (const int32_t broker : {1, 2, 3}) EXPECT_EQ(cluster.values(broker, "t"), (Values{"a"})) << broker;
  EXPECT_EQ(cluster.partition(1, "t").high_watermark(), 1);
}

TEST(Replication, flush_messages_holds_on_every_replica) {
  TestCluster cluster(3);
  cluster.create_topic("t", {1, 2, 3}, {{"flush.messages", "1"}});
  EXPECT_EQ(cluster.produce(1, "t", "a"), ErrorCode::NONE);
  for (const int32_t broker : {1, 2, 3}) EXPECT_EQ(cluster.partition(broker, "t").log()->recovery_point(), 1) << broker;
}

TEST(Replication, a_followers_sync_does_not_delay_a_topic_that_does_not_sync) {
  TestCluster cluster(2);
  cluster.create_topic("synced", {1, 2});
  cluster.create_topic("plain", {1, 2});
  cluster.set_config("synced", "flush.messages", "1");
  cluster.run_for(seconds(2));
  store::Flusher::hold(cluster.partition(2, "synced"));
  ASSERT_EQ(cluster.produce(1, "synced", "a", 1), ErrorCode::NONE);
  ASSERT_TRUE(cluster.partition(2, "synced").awaits_flush());
  const MonotonicTime before = cluster.at(1).now().monotonic;
  EXPECT_EQ(cluster.produce(1, "plain", "b"), ErrorCode::NONE);
  EXPECT_EQ(cluster.at(1).now().monotonic, before);
  EXPECT_EQ(cluster.partition(1, "synced").high_watermark(), 0);
  cluster.at(2).partitions().flusher().release(cluster.partition(2, "synced").id());
  cluster.run_for(seconds(1));
  EXPECT_EQ(cluster.partition(1, "synced").high_watermark(), 1);
}

TEST(Replication, what_a_replica_lacks_is_not_acknowledged_until_it_has_left_the_isr) {
  TestCluster cluster(3, {{"replica.lag.time.max.ms", "10000"}});
  cluster.create_topic("t", {1, 2, 3});
  cluster.cut_off(3);
  EXPECT_EQ(cluster.produce(1, "t", "a"), ErrorCode::REQUEST_TIMED_OUT);
  EXPECT_EQ(cluster.partition(1, "t").high_watermark(), 0) << "consumers do not see it";
  for (int i = 0; i < 20; ++i) cluster.pass(seconds(1));
  EXPECT_EQ(cluster.isr("t"), (std::vector<int32_t>{1, 2}));
  EXPECT_EQ(cluster.produce(1, "t", "b"), ErrorCode::NONE);
  EXPECT_EQ(cluster.values(2, "t"), (Values{"a", "b"}));

  cluster.reconnect(3);
  for (int i = 0; i < 20; ++i) cluster.pass(milliseconds(500));
  EXPECT_EQ(cluster.isr("t"), (std::vector<int32_t>{1, 2, 3}));
  EXPECT_EQ(cluster.values(3, "t"), (Values{"a", "b"}));
}

TEST(Replication, a_leader_that_comes_back_gives_up_what_only_it_had) {
  TestCluster cluster(3);
  cluster.create_topic("t", {1, 2, 3});
  EXPECT_EQ(cluster.produce(1, "t", "a"), ErrorCode::NONE);
  cluster.cut_off(1);
  EXPECT_EQ(cluster.produce(1, "t", "lost", 1), ErrorCode::NONE);
  cluster.elect("t", 2, {2, 3});
  EXPECT_EQ(cluster.produce(2, "t", "b"), ErrorCode::NONE);
  cluster.reconnect(1);
  for (int i = 0; i < 10; ++i) cluster.pass(milliseconds(500));
  for (const int32_t broker : {1, 2, 3}) EXPECT_EQ(cluster.values(broker, "t"), (Values{"a", "b"})) << broker;
  EXPECT_EQ(cluster.isr("t"), (std::vector<int32_t>{2, 3, 1}));
}

// An epoch without records lies at the end of a log that was led for a moment only: nothing is to be truncated, and yet
// the logs differ.
TEST(Replication, a_leader_of_a_moment_without_records_follows_the_next_one) {
  TestCluster cluster(2);
  cluster.create_topic("t", {1, 2});
  EXPECT_EQ(cluster.produce(1, "t", "a"), ErrorCode::NONE);
  cluster.cut_off(2);
  cluster.elect("t", 2, {2, 1});
  cluster.elect("t", 1, {1, 2});
  cluster.reconnect(2);
  for (int i = 0; i < 10; ++i) cluster.pass(milliseconds(500));
  EXPECT_EQ(cluster.produce(1, "t", "b"), ErrorCode::NONE);
  EXPECT_EQ(cluster.values(2, "t"), (Values{"a", "b"}));
}

TEST(Replication, a_follower_that_is_told_out_of_range_for_an_offset_in_range_asks_again_without_haste) {
  TestCluster cluster(2);
  cluster.create_topic("t", {1, 2});
  EXPECT_EQ(cluster.produce(1, "t", "a"), ErrorCode::NONE);
  ASSERT_TRUE(cluster.partition(1, "t").log()->truncate_fully_and_start_at(1).has_value());  // it knows no epoch now
  for (int i = 0; i < 4; ++i) cluster.pass(milliseconds(500));  // with haste the loop would never be idle
  EXPECT_EQ(cluster.produce(1, "t", "b", 1), ErrorCode::NONE);
  for (int i = 0; i < 4; ++i) cluster.pass(milliseconds(500));
  EXPECT_EQ(cluster.partition(2, "t").log()->log_end_offset(), 2);
}

TEST(Replication, too_few_replicas_in_sync_refuse_records_for_all) {
  TestCluster cluster(3);
  cluster.create_topic("t", {1, 2, 3}, {{"min.insync.replicas", "2"}});
  cluster.cut_off(2), cluster.cut_off(3);
  cluster.elect("t", 1, {1});
  EXPECT_EQ(cluster.produce(1, "t", "a"), ErrorCode::NOT_ENOUGH_REPLICAS);
}

TEST(Replication, records_are_deleted_at_every_replica_before_the_response) {
  TestCluster cluster(2);
  cluster.create_topic("t", {1, 2});
  for (const auto value : {"a", "b", "c"}) EXPECT_EQ(cluster.produce(1, "t", value), ErrorCode::NONE);
  wire::DeleteRecordsRequest remove;
  remove.topics.push_back({.name = "t", .partitions = {{.partition_index = 0, .offset = 2}}});
  remove.timeout_ms = 1000;
  const auto deleted = cluster.call<wire::DeleteRecordsResponse>(1, remove, 2).topics.at(0).partitions.at(0);
  EXPECT_EQ(deleted.error_code, 0);
  EXPECT_EQ(deleted.low_watermark, 2);
  EXPECT_EQ(cluster.partition(2, "t").log()->log_start_offset(), 2);
  // The next leader knows that the one before has deleted them too.
  cluster.elect("t", 2, {1, 2});
  EXPECT_EQ(cluster.call<wire::DeleteRecordsResponse>(2, remove, 2).topics.at(0).partitions.at(0).error_code, 0);
}

TEST(Replication, records_wait_for_the_replicas_of_their_own_partition_only) {
  TestCluster cluster(2);
  cluster.create_topic("slow", {1, 2});
  cluster.create_topic("quick", {1});
  cluster.cut_off(2);
  const auto batch = batch_of({"a"});
  auto request = produce("slow", 0, batch);
  request.topic_data.push_back(produce("quick", 0, batch).topic_data.at(0));
  request.acks = -1;
  request.timeout_ms = 500;
  const auto response = cluster.call<wire::ProduceResponse>(1, request, 9);
  EXPECT_EQ(static_cast<ErrorCode>(response.responses.at(0).partition_responses.at(0).error_code),
            ErrorCode::REQUEST_TIMED_OUT);
  EXPECT_EQ(static_cast<ErrorCode>(response.responses.at(1).partition_responses.at(0).error_code), ErrorCode::NONE);
}

TEST(Replication, a_leader_that_goes_on_in_a_new_epoch_acknowledges_what_it_took_before) {
  TestCluster cluster(2);
  cluster.create_topic("t", {1, 2});
  cluster.cut_off(2);
  const auto batch = batch_of({"a"});
  auto body = produce("t", 0, batch);
  body.acks = -1;
  body.timeout_ms = 5000;
  auto request = std::make_shared<TestRequest>(wire::ProduceRequest::info(), &body, 9);
  cluster.at(1).handle(request);
  EXPECT_FALSE(request->answered());
  cluster.elect("t", 1, {1});  // as when a reassignment has removed the other
  cluster.pass(milliseconds(10));
  ASSERT_TRUE(request->answered());
  EXPECT_EQ(error_of(TestBroker::read<wire::ProduceResponse>(*request)), ErrorCode::NONE);
}

TEST(Replication, a_replica_that_was_away_while_records_were_deleted_begins_where_the_leader_does) {
  TestCluster cluster(2, {{"replica.lag.time.max.ms", "1000"}});
  cluster.create_topic("t", {1, 2});
  cluster.cut_off(2);
  cluster.produce(1, "t", "a", 1);
  for (int i = 0; i < 4; ++i) cluster.pass(seconds(1));
  ASSERT_EQ(cluster.isr("t"), (std::vector<int32_t>{1}));
  // In the middle of a batch.
  const auto batch = batch_of({"b", "c", "d"});
  EXPECT_EQ(error_of(cluster.call<wire::ProduceResponse>(1, produce("t", 0, batch), 9)), ErrorCode::NONE);
  auto& leader = cluster.partition(1, "t");
  ASSERT_TRUE(leader.log()->advance_log_start(2).has_value());
  cluster.reconnect(2);
  for (int i = 0; i < 10; ++i) cluster.pass(milliseconds(500));
  EXPECT_EQ(cluster.partition(2, "t").log()->log_start_offset(), 2);
  EXPECT_EQ(cluster.partition(2, "t").log()->log_end_offset(), 4);
  EXPECT_EQ(cluster.isr("t"), (std::vector<int32_t>{1, 2}));
}

TEST(Replication, a_diverged_replica_follows_a_leader_whose_log_starts_inside_a_batch) {
  TestCluster cluster(2);
  cluster.create_topic("t", {1, 2});
  cluster.produce(1, "t", "a");
  cluster.cut_off(2);
  cluster.produce(1, "t", "diverged", 1);
  cluster.produce(1, "t", "diverged too", 1);
  cluster.cut_off(1);
  cluster.reconnect(2);
  cluster.elect("t", 2, {2});
  const auto batch = batch_of({"b", "c", "d"});
  ASSERT_EQ(error_of(cluster.call<wire::ProduceResponse>(2, produce("t", 0, batch), 9)), ErrorCode::NONE);
  ASSERT_TRUE(cluster.partition(2, "t").log()->advance_log_start(2));
  cluster.reconnect(1);
  for (int i = 0; i < 10; ++i) cluster.pass(milliseconds(500));
  EXPECT_EQ(cluster.partition(1, "t").log()->log_start_offset(), 2);
  EXPECT_EQ(cluster.values(1, "t"), cluster.values(2, "t"));
  EXPECT_EQ(cluster.isr("t").size(), 2U);
}

TEST(Replication, a_replica_forgets_an_uncommitted_batch_at_offsets_that_the_leader_has_deleted) {
  for (const bool has_later_record : {false, true}) {
    TestCluster cluster(2);
    cluster.create_topic("t", {1, 2});
    cluster.produce(1, "t", "a");
    cluster.cut_off(2);
    cluster.produce(1, "t", "diverged", 1);
    cluster.cut_off(1);
    cluster.reconnect(2);
    cluster.elect("t", 2, {2});
    cluster.produce(2, "t", "b");
    if (has_later_record) cluster.produce(2, "t", "c");
    ASSERT_TRUE(cluster.partition(2, "t").log()->advance_log_start(2));
    cluster.reconnect(1);
    for (int i = 0; i < 10; ++i) cluster.pass(milliseconds(500));
    EXPECT_EQ(cluster.partition(1, "t").log()->segments().first_offset(), 2);
    EXPECT_EQ(cluster.partition(1, "t").log()->log_end_offset(), has_later_record ? 3 : 2);
    EXPECT_EQ(cluster.isr("t").size(), 2U);
  }
}

TEST(Replication, a_refusal_by_the_controller_leaves_the_isr_as_it_is_and_is_tried_again_without_haste) {
  TestCluster cluster(2);
  cluster.create_topic("t", {1, 2});
  cluster.grants = false;
  cluster.elect("t", 1, {1});
  for (int i = 0; i < 10; ++i) cluster.pass(milliseconds(500));
  EXPECT_EQ(cluster.partition(1, "t").state().isr().size(), 1u);
  EXPECT_EQ(cluster.produce(1, "t", "a"), ErrorCode::NONE);
  cluster.grants = true;
  for (int i = 0; i < 10; ++i) cluster.pass(milliseconds(500));
  EXPECT_EQ(cluster.isr("t"), (std::vector<int32_t>{1, 2}));
}

TEST(Replication, a_leader_whose_disk_is_full_makes_way_for_those_in_sync) {
  TestCluster cluster(2);
  cluster.may_end = true;
  cluster.create_topic("t", {1, 2});
  EXPECT_EQ(cluster.produce(1, "t", "a"), ErrorCode::NONE);
  cluster.disk(1).set_capacity(1);
  EXPECT_EQ(cluster.produce(1, "t", "b"), ErrorCode::KAFKA_STORAGE_ERROR);
  ASSERT_TRUE(cluster.ended.contains(1));
  EXPECT_NE(cluster.ended[1].find("No space left"), std::string::npos) << cluster.ended[1];
}

TEST(Replication, a_follower_whose_disk_is_full_leaves_the_isr_and_goes_on_when_there_is_room) {
  TestCluster cluster(2, {{"replica.lag.time.max.ms", "1000"}});
  cluster.create_topic("t", {1, 2});
  cluster.disk(2).set_capacity(1);
  EXPECT_EQ(cluster.produce(1, "t", "a", 1), ErrorCode::NONE);
  for (int i = 0; i < 4; ++i) cluster.pass(seconds(1));
  EXPECT_EQ(cluster.isr("t"), (std::vector<int32_t>{1}));
  EXPECT_EQ(cluster.produce(1, "t", "b"), ErrorCode::NONE);
  cluster.disk(2).set_capacity(1 << 30);
  for (int i = 0; i < 10; ++i) cluster.pass(milliseconds(500));
  EXPECT_EQ(cluster.isr("t"), (std::vector<int32_t>{1, 2}));
  EXPECT_EQ(cluster.values(2, "t"), (Values{"a", "b"}));
}

TEST(Replication, a_fetch_response_has_a_current_leader_only_if_the_partition_has_one) {
  TestCluster cluster(2);
  cluster.create_topic("t", {1, 2});
  wire::FetchRequest request = fetch("t", 0, 0);
  request.topics[0].topic_id = cluster.partition(1, "t").id().topic.value;
  request.topics[0].partitions[0].current_leader_epoch = 0;
  for (const auto& [leader, epoch] : {std::pair(2, 1), std::pair(-1, -1)}) {
    cluster.elect("t", leader, {2});
    const auto response = cluster.call<wire::FetchResponse>(1, request, 16);
    EXPECT_EQ(error_of(response), ErrorCode::FENCED_LEADER_EPOCH);
    const auto& named = response.responses.at(0).partitions.at(0).current_leader;
    EXPECT_EQ(named.leader_id, leader);
    EXPECT_EQ(named.leader_epoch, epoch);
  }
}

}  // namespace replication_test
}  // namespace castellan::broker
