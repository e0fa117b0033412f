// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Records whose write is in a group (replica/manager/maintenance/write_group.h) count only once the kernel has them.

#include <gtest/gtest.h>

#include "broker/testing/test_broker.h"
#include "broker/testing/test_requests.h"
#include "protocol/wire/messages/partition_record.h"
#include "protocol/wire/messages/register_broker_record.h"
#include "protocol/wire/messages/topic_record.h"
#include "replica/manager/replica_manager.h"
#include "system/io/test_write_behind.h"

namespace castellan::broker {
namespace write_group_test {

// Its tasks wait while it is held.
struct HeldWorkers final : io::Workers {
  void run(Task task) override {
    tasks.push_back(std::move(task));
    if (!is_held) release();
  }
  void release() {
    is_held = false;
    for (const auto& task : std::exchange(tasks, {})) task();
  }
  bool is_held = false;
  std::vector<Task> tasks;
};

class WriteGroups : public testing::Test {
 protected:
  void SetUp() override { test_.start(); }

  // Each of the two partitions has two records.
  void lead() {
    topic_ = test_.create_topic("t", 2);
    for (const int32_t index : {0, 0, 1, 1}) {
      begin_produce(index, 1);
      test_.loop.run();
    }
    writer_.waits = 0;
  }

  // The replica has one record, and its next request is in flight. It would otherwise wait for each sync.
  void follow() {
    wire::RegisterBrokerRecord leader{.broker_id = 2, .broker_epoch = 20, .fenced = false};
    leader.end_points.push_back({.name = "PLAINTEXT", .host = "127.0.0.1", .port = 9094});
    test_.apply(leader, 3);
    test_.apply(wire::TopicRecord{.name = "t", .topic_id = topic_.value}, 0);
    test_.apply(
        wire::ConfigRecord{.resource_type = 2, .resource_name = "t", .name = "castellan.sync.enable", .value = "false"},
        0);
    wire::PartitionRecord record{.partition_id = 0, .topic_id = topic_.value, .replicas = {2, 1}, .isr = {2, 1}};
    record.leader = 2;
    record.leader_epoch = record.partition_epoch = 0;
    test_.apply(record, 0);
    test_.publish();
    test_.loop.run();
    respond_with_record(0);
    test_.loop.run();
  }

  // These two do not run the loop's tasks.
  std::shared_ptr<TestRequest> begin_produce(int32_t index, int16_t acks, record::BatchOptions options = {},
                                             int32_t timeout_ms = 30'000) {
    const Bytes batch = batch_of({"a"}, options);
    auto body = produce("t", index, batch, acks);
    body.timeout_ms = timeout_ms;
    auto request = std::make_shared<TestRequest>(wire::ProduceRequest::info(), &body, 9);
    test_.broker->handle(request);
    return request;
  }
  void respond_with_record(int64_t offset) {
    const auto sent = std::exchange(test_.brokers.sent, {}).at(0);
    wire::FetchResponse response{.session_id = 5};
    response.responses.push_back({.topic_id = topic_.value});
    response.responses[0].partitions.push_back(
        {.records = wire::Records::of_bytes(batch_of({"a"}, {.base_offset = offset, .leader_epoch = 0}))});
    sent.done(wire::encode_to_bytes(response, sent.version));
  }

  int64_t fetch_offset() const {
    const auto& sent = test_.brokers.sent.at(0);
    const auto request = wire::decode_exactly<wire::FetchRequest>(sent.version, sent.body).value();
    return request.topics.at(0).partitions.at(0).fetch_offset;
  }
  static ErrorCode result_of(const TestRequest& request) {
    return error_of(TestBroker::read<wire::ProduceResponse>(request));
  }
  Partition& replica() { return *test_.broker->partitions().hosted({topic_, 0}); }
  void hang() {
    writer_.late_directory = "/data";
    workers_.is_held = true;
  }
  void resume() {
    writer_.late_directory.clear();
    workers_.release();
    test_.loop.run();
  }

  io::TestWriteBehind writer_{{"/data"}};
  HeldWorkers workers_;
  TestBroker test_{{}, writer_.disk, [this](Surroundings& given) {
                     const Surroundings changed{.files = writer_.files,
                                                .clock = given.clock,
                                                .loop = given.loop,
                                                .workers = workers_,
                                                .controller = given.controller,
                                                .brokers = given.brokers,
                                                .write_behind = &writer_.files};
                     std::destroy_at(&given);
                     std::construct_at(&given, changed);
                   }};
  TopicId topic_{Uuid{77, 0x8000000000000000}};
};

TEST_F(WriteGroups, the_requests_of_one_turn_share_one_wait_and_are_acknowledged_after_it) {
  lead();
  const record::BatchOptions idempotent{.producer_id = 7, .producer_epoch = 0, .base_sequence = 0};
  const auto requests = {begin_produce(0, -1), begin_produce(0, 1, idempotent), begin_produce(0, 1, idempotent),
                         begin_produce(1, 1)};
  for (const auto& request : requests) EXPECT_FALSE(request->answered());
  EXPECT_EQ(replica().high_watermark(), 2);
  test_.loop.run();
  for (const auto& request : requests) EXPECT_EQ(result_of(*request), ErrorCode::NONE);
  EXPECT_EQ(replica().high_watermark(), 4);
  EXPECT_EQ(writer_.waits, 1);
  EXPECT_LT(replica().flushed_end(), 3);
}

TEST_F(WriteGroups, a_request_without_a_timeout_does_not_wait_for_a_group) {
  lead();
  EXPECT_EQ(result_of(*begin_produce(0, 1, {}, 0)), ErrorCode::NONE);
  begin_produce(0, 1);
  EXPECT_EQ(result_of(*begin_produce(0, 1, {}, 0)), ErrorCode::NONE);
}

TEST_F(WriteGroups, late_records_are_acknowledged_after_a_sync) {
  lead();
  hang();
  const auto requests = {begin_produce(0, -1), begin_produce(0, 1)};
  ASSERT_TRUE(replica().awaits_write());
  test_.loop.run();
  for (const auto& request : requests) EXPECT_FALSE(request->answered());
  EXPECT_EQ(replica().high_watermark(), 2);
  resume();
  for (const auto& request : requests) EXPECT_EQ(result_of(*request), ErrorCode::NONE);
  EXPECT_EQ(replica().flushed_end(), 4);
}

TEST_F(WriteGroups, a_failed_write_is_refused_and_takes_the_directory_offline) {
  lead();
  writer_.fail_writes(EIO);
  const auto requests = {begin_produce(0, -1), begin_produce(1, 1)};
  ASSERT_TRUE(replica().awaits_write());
  test_.loop.run();
  for (const auto& request : requests) EXPECT_NE(result_of(*request), ErrorCode::NONE);
  EXPECT_FALSE(test_.broker->partitions().directories().by_path("/data")->online());
}

TEST_F(WriteGroups, a_follower_reports_records_after_their_write) {
  follow();
  respond_with_record(1);
  ASSERT_TRUE(replica().awaits_write());
  EXPECT_TRUE(test_.brokers.sent.empty());
  test_.loop.run();
  EXPECT_EQ(fetch_offset(), 2);
  EXPECT_LT(replica().flushed_end(), 2);
}

TEST_F(WriteGroups, a_follower_reports_late_records_after_a_sync) {
  follow();
  hang();
  respond_with_record(1);
  test_.loop.run();
  test_.pass(std::chrono::milliseconds(100));
  EXPECT_TRUE(test_.brokers.sent.empty());
  resume();
  EXPECT_EQ(fetch_offset(), 2);
  EXPECT_EQ(replica().flushed_end(), 2);
}

}  // namespace write_group_test
}  // namespace castellan::broker
