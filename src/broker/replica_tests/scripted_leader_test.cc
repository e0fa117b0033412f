// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A follower whose leader is the test, which decides when each response arrives and what it holds.

#include <gtest/gtest.h>

#include "broker/testing/test_broker.h"
#include "broker/testing/test_requests.h"
#include "log/truncated_files.h"
#include "protocol/wire/messages/assign_replicas_to_dirs_request.h"
#include "protocol/wire/messages/assign_replicas_to_dirs_response.h"
#include "protocol/wire/messages/feature_level_record.h"
#include "protocol/wire/messages/list_offsets_response.h"
#include "protocol/wire/messages/offset_for_leader_epoch_response.h"
#include "protocol/wire/messages/partition_change_record.h"
#include "protocol/wire/messages/partition_record.h"
#include "protocol/wire/messages/register_broker_record.h"
#include "protocol/wire/messages/topic_record.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker {
namespace scripted_leader_test {

using std::chrono::milliseconds;
using Data = wire::FetchResponse::PartitionData;

const Uuid topic{77, 0x8000000000000000};
const Uuid leaders_directory{0x2222, 0x8000000000000001};

class ScriptedLeader : public testing::Test {
 protected:
  // The follower has one record of epoch 0, and its next request is in flight.
  void SetUp() override {
    test_.start();
    test_.apply(wire::FeatureLevelRecord{.name = "metadata.version", .feature_level = 17}, 0);
    wire::RegisterBrokerRecord leader{.broker_id = 2, .broker_epoch = 20, .fenced = false};
    leader.end_points.push_back({.name = "PLAINTEXT", .host = "127.0.0.1", .port = 9094});
    test_.apply(leader, 3);
    test_.apply(wire::TopicRecord{.name = "t", .topic_id = topic}, 0);
    wire::PartitionRecord partition{.partition_id = 0, .topic_id = topic, .replicas = {2, 1}, .isr = {2, 1}};
    partition.leader = 2;
    partition.leader_epoch = partition.partition_epoch = 0;
    partition.directories = {leaders_directory, test_directory};
    test_.apply(partition, 1);
    test_.publish();
    respond(take_request(), records("a", 0, 0));
  }

  TestChannel::Sent take_request() {
    CHECK(!test_.brokers.sent.empty(), "the follower has sent no request");
    TestChannel::Sent sent = std::move(test_.brokers.sent.front());
    test_.brokers.sent.pop_front();
    return sent;
  }
  static wire::FetchRequest decoded(const TestChannel::Sent& sent) {
    return wire::decode_exactly<wire::FetchRequest>(sent.version, sent.body).value();
  }
  static Data records(std::string_view value, int64_t offset, int32_t epoch) {
    return {.records = wire::Records::of_bytes(batch_of({value}, {.base_offset = offset, .leader_epoch = epoch}))};
  }
  static Data diverging_at_start() {
    Data data{.records = wire::Records::empty()};
    data.diverging_epoch.epoch = 0;
    data.diverging_epoch.end_offset = 0;
    return data;
  }
  // Without data, the session has no news.
  void respond(const TestChannel::Sent& sent, std::optional<Data> data) {
    wire::FetchResponse response{.session_id = decoded(sent).session_epoch == -1 ? 0 : 5};
    if (data) response.responses.push_back({.topic_id = topic, .partitions = {std::move(*data)}});
    sent.done(wire::encode_to_bytes(response, sent.version));
    test_.loop.run();
    test_.pass(milliseconds(30));
  }
  void respond_out_of_range() {
    respond(take_request(), Data{.error_code = std::to_underlying(ErrorCode::OFFSET_OUT_OF_RANGE)});
  }
  template <class Response>
  void respond_to_query(const Response& response) {
    auto sent = take_request();
    while (sent.api_key != Response::info().key) sent = take_request();
    sent.done(wire::encode_to_bytes(response, sent.version));
    test_.loop.run();
    test_.pass(milliseconds(30));
  }
  void respond_to_list_offsets(int64_t offset) {
    wire::ListOffsetsResponse response;
    response.topics.emplace_back().partitions.emplace_back().offset = offset;
    respond_to_query(response);
  }
  void respond_with_epoch_end(int32_t epoch, int64_t offset) {
    wire::OffsetForLeaderEpochResponse response;
    response.topics.emplace_back().partitions.push_back({.leader_epoch = epoch, .end_offset = offset});
    respond_to_query(response);
  }
  // Plays for 100 steps of 30 ms a leader that disowns each record that it has sent. Returns how often it did.
  int count_divergences(int64_t high_watermark) {
    int divergences = 0;
    for (int step = 0; step < 100; ++step) {
      if (test_.brokers.sent.empty()) {
        test_.pass(milliseconds(30));
        continue;
      }
      const bool has_record = !replica().offline() && replica().log()->log_end_offset() > 0;
      Data data = has_record ? diverging_at_start() : records("a", 0, 0);
      data.high_watermark = high_watermark;
      respond(take_request(), std::move(data));
      divergences += has_record;
    }
    return divergences;
  }
  void change(wire::PartitionChangeRecord record) {
    record.partition_id = 0;
    record.topic_id = topic;
    test_.apply(record, 1);
  }
  Partition& replica() { return *test_.broker->partitions().hosted({TopicId{topic}, 0}); }

  TestBroker test_;
};

TEST_F(ScriptedLeader, a_response_to_a_fetch_from_before_a_truncation_truncates_nothing) {
  const auto whole = take_request();
  change({.leader = 2});
  test_.publish();
  const auto apart = take_request();
  respond(whole, std::nullopt);
  respond(take_request(), diverging_at_start());
  respond(take_request(), records("b", 0, 1));
  ASSERT_EQ(replica().log()->log_end_offset(), 1);
  respond(apart, diverging_at_start());
  EXPECT_EQ(replica().log()->log_end_offset(), 1);
}

TEST_F(ScriptedLeader, a_follower_backs_off_when_the_same_records_diverge_again) {
  // The truncation of a committed record runs on a worker.
  for (const int64_t high_watermark : {0, 1}) {
    const int divergences = count_divergences(high_watermark);
    EXPECT_GE(divergences, 2) << high_watermark;
    EXPECT_LE(divergences, 6) << high_watermark;
  }
}

TEST_F(ScriptedLeader, a_follower_that_is_out_of_range_truncates_to_the_leaders_end_and_keeps_what_was_committed) {
  Data committed = records("b", 1, 0);
  committed.high_watermark = 2;
  respond(take_request(), committed);
  respond_out_of_range();
  ASSERT_EQ(replica().log()->log_end_offset(), 2);
  respond_to_list_offsets(1);
  ASSERT_FALSE(replica().offline());
  EXPECT_EQ(replica().log()->log_end_offset(), 1);
  const auto entries = test_.files->list(replica().log()->folder().directory()).value();
  EXPECT_EQ(std::ranges::count_if(entries, log::has_committed_records, &io::DirectoryEntry::name), 1);
}

TEST_F(ScriptedLeader, a_follower_truncates_an_impossible_epoch_only_outside_the_isr_and_the_elr) {
  const Bytes damaged = batch_of({"b"}, {.base_offset = 1, .leader_epoch = 9});
  ASSERT_TRUE(replica().log()->append_as_follower(damaged, test_.clock.wall()));
  respond(take_request(), Data{});
  const auto end_after_refusal = [this](std::vector<int32_t> isr, std::vector<int32_t> elr) {
    wire::PartitionChangeRecord record{.partition_id = 0, .topic_id = topic};
    record.isr = std::move(isr);
    record.eligible_leader_replicas = std::move(elr);
    test_.apply(record, 2);
    test_.publish();
    test_.pass(milliseconds(100));
    respond_out_of_range();
    respond_to_list_offsets(2);
    respond_to_list_offsets(0);
    return replica().log()->log_end_offset();
  };
  EXPECT_EQ(end_after_refusal({2, 1}, {}), 2);
  EXPECT_EQ(end_after_refusal({2}, {1}), 2);
  EXPECT_EQ(end_after_refusal({2}, {}), 1);
}

TEST_F(ScriptedLeader, a_follower_that_discards_new_offsets_asks_for_a_full_response) {
  int32_t round = 0;
  for (const Data& news : {Data{.high_watermark = 1}, Data{.high_watermark = 0, .log_start_offset = 1}, Data{}}) {
    const auto outdated = take_request();
    change({.leader = 2});
    test_.publish();
    const auto apart = take_request();
    respond(outdated, news);
    EXPECT_EQ(decoded(test_.brokers.sent.back()).session_epoch == 0, ++round < 3);
    respond(apart, std::nullopt);
  }
}

TEST_F(ScriptedLeader, a_follower_that_discards_new_offsets_without_a_leader_asks_for_a_full_response_later) {
  const auto outdated = take_request();
  change({.leader = -1});
  test_.publish();
  respond(outdated, Data{.high_watermark = 1});
  change({.leader = 2});
  test_.publish();
  EXPECT_EQ(decoded(take_request()).session_epoch, 0);
}

// Only a response shows an unhealthy replica that it has caught up, and a session has none for an idle partition.
TEST_F(ScriptedLeader, an_unhealthy_follower_asks_for_a_full_response_in_a_new_leader_epoch) {
  const auto outdated = take_request();
  replica().step(store::Replica::WriteRefused{});
  change({.leader = 2});
  test_.publish();
  take_request();
  respond(outdated, std::nullopt);
  EXPECT_EQ(decoded(take_request()).session_epoch, 0);
}

TEST_F(ScriptedLeader, an_unhealthy_follower_asks_for_a_full_response_after_a_flush) {
  respond(take_request(), std::nullopt);
  const auto incremental = take_request();
  ASSERT_GT(decoded(incremental).session_epoch, 0);
  replica().step(store::Replica::WriteRefused{});
  test_.broker->partitions().flusher().flush(replica());
  test_.loop.run();
  respond(incremental, std::nullopt);
  EXPECT_EQ(decoded(take_request()).session_epoch, 0);
}

TEST_F(ScriptedLeader, a_follower_that_has_lost_records_does_not_trust_the_high_watermark_of_a_new_leader) {
  const auto outdated = take_request();
  auto log = replica().set_offline(store::Replica::Closed{}, "a sync has failed");
  replica().step(store::Replica::RecordsLost{});
  replica().set_log(test_.clock.monotonic(), std::move(log), replica().directory());
  change({.leader = 2});
  test_.publish();
  take_request();
  respond(outdated, std::nullopt);
  respond(take_request(), records("b", 1, 0));
  ASSERT_EQ(replica().log()->log_end_offset(), 2);
  EXPECT_TRUE(replica().replica().is_incomplete());
  const auto next = take_request();
  EXPECT_EQ(decoded(next).session_epoch, 0);
  respond(next, Data{.records = wire::Records::empty()});
  respond_with_epoch_end(1, 3);
  EXPECT_TRUE(replica().replica().is_incomplete()) << "other partitions may have filled that response";
  respond(take_request(), Data{.records = wire::Records::empty()});
  respond_with_epoch_end(-1, -1);
  EXPECT_TRUE(replica().replica().is_incomplete()) << "the leader does not know its epoch yet";
  respond(take_request(), records("c", 2, 0));
  respond(take_request(), Data{.records = wire::Records::empty()});
  respond_with_epoch_end(1, 3);
  EXPECT_FALSE(replica().replica().is_incomplete());
}

// The controller elects by the directory that it knew before, so it needs a second report.
TEST_F(ScriptedLeader, a_broker_that_skips_the_image_with_its_lost_directory_reports_the_directory_again) {
  const auto reports = [this] {
    return std::ranges::count(test_.controller.requests, wire::AssignReplicasToDirsRequest::info().key,
                              &io::ControllerRequest::api_key);
  };
  test_.controller.on_call = [usual = test_.controller.on_call](const io::ControllerRequest& request) {
    if (request.api_key != wire::AssignReplicasToDirsRequest::info().key) return usual(request);
    return wire::encode_to_bytes(wire::AssignReplicasToDirsResponse{}, request.api_version);
  };
  test_.pass(milliseconds(500));
  const auto before = reports();
  test_.pass(milliseconds(2000));
  ASSERT_EQ(reports(), before);
  change({.leader = -1, .directories = {{leaders_directory, directory_lost.value}}});
  change({.directories = {{leaders_directory, test_directory}}});
  test_.publish();
  test_.pass(milliseconds(500));
  EXPECT_GT(reports(), before);
}

}  // namespace scripted_leader_test
}  // namespace castellan::broker
