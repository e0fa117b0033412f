// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A change of a log wakes the fetches that wait for it. They run after the change is complete, so a disk that fails
// under them cannot take a log away from the code that changes it.

#include <gtest/gtest.h>

#include "broker/testing/test_cluster.h"
#include "coordinator/service/groups.h"
#include "protocol/wire/messages/delete_records_request.h"
#include "protocol/wire/messages/delete_records_response.h"
#include "replica/manager/topic_names.h"

namespace castellan::broker {
namespace failing_meanwhile_test {

class FailingReader : public testing::Test {
 protected:
  // A consumer waits at that broker for more of "t", and cannot read "bad" again.
  void let_reader_wait_at(int32_t broker, const std::vector<int32_t>& replicas) {
    cluster_.may_end = true;
    for (const char* topic : {"t", "bad"}) {
      cluster_.create_topic(topic, replicas);
      ASSERT_EQ(cluster_.produce(1, topic, "a"), ErrorCode::NONE);
    }
    cluster_.pass(std::chrono::seconds(1));  // followers hear of the high watermark
    auto both = fetch("t", 0, 1);
    both.topics.push_back(fetch("bad", 0, 0).topics.at(0));
    both.min_bytes = 1 << 20;
    both.max_wait_ms = 60'000;
    reader_ = std::make_shared<TestRequest>(wire::FetchRequest::info(), &both, 12);
    cluster_.at(broker).handle(reader_);
    ASSERT_FALSE(reader_->answered());
    cluster_.partition(broker, "bad").log()->let_go();
    cluster_.disk(broker).fail_when([](auto /*operation*/, const std::string& path) {
      return path.contains("/bad-0/") && path.ends_with(".log") ? std::optional(EIO) : std::nullopt;
    });
  }

  void expect_directory_offline(int32_t broker) {
    EXPECT_TRUE(reader_->answered());
    EXPECT_TRUE(cluster_.partition(broker, "t").offline());
    EXPECT_TRUE(cluster_.ended[broker].contains("bad-0")) << cluster_.ended[broker];
  }

  TestCluster cluster_{2};
  std::shared_ptr<TestRequest> reader_;
};

TEST_F(FailingReader, under_a_leaders_append) {
  let_reader_wait_at(1, {1});
  cluster_.produce(1, "t", "b", 1);
  expect_directory_offline(1);
}

TEST_F(FailingReader, under_a_followers_append) {
  let_reader_wait_at(2, {1, 2});
  cluster_.produce(1, "t", "b");
  cluster_.pass(std::chrono::seconds(1));
  expect_directory_offline(2);
}

TEST_F(FailingReader, between_two_partitions_of_a_deletion) {
  cluster_.create_topic("other", {1});
  let_reader_wait_at(1, {1});
  wire::DeleteRecordsRequest request;
  request.timeout_ms = 1000;
  for (const char* topic : {"t", "other"})
    request.topics.push_back({.name = topic, .partitions = {{.partition_index = 0, .offset = -1}}});
  const auto response = cluster_.call<wire::DeleteRecordsResponse>(1, request, 1);
  expect_directory_offline(1);
  EXPECT_EQ(static_cast<ErrorCode>(response.topics.at(1).partitions.at(0).error_code), ErrorCode::KAFKA_STORAGE_ERROR);
}

TEST(Completions, do_not_run_inside_the_request_that_causes_them) {
  TestCluster cluster(1, unsynced_broker);
  cluster.create_topic("t", {1});
  ASSERT_EQ(cluster.produce(1, "t", "a"), ErrorCode::NONE);
  const auto next = fetch("t", 0, 1);
  const auto reader = std::make_shared<TestRequest>(wire::FetchRequest::info(), &next, 12);
  cluster.at(1).handle(reader);
  const Bytes batch = batch_of({"b"});
  const auto records = produce("t", 0, batch);
  const auto writer = std::make_shared<TestRequest>(wire::ProduceRequest::info(), &records, 9);
  cluster.at(1).handle(writer);
  EXPECT_TRUE(writer->answered());
  EXPECT_FALSE(reader->answered());
  cluster.pass(std::chrono::milliseconds(0));
  EXPECT_EQ(values_of(TestBroker::read<wire::FetchResponse>(*reader)), std::vector<std::string>{"b"});
}

TEST(Completions, of_a_coordinator_do_not_run_inside_a_change_of_leader) {
  TestCluster cluster(2);
  const std::string offsets(store::offsets_topic);
  cluster.create_topic("t", {1});
  cluster.create_topic(offsets, {1, 2});
  cluster.pass(std::chrono::seconds(1));
  cluster.cut_off(2);

  wire::OffsetCommitRequest commit;
  commit.group_id = "g";
  commit.topics.push_back({.name = "t", .partitions = {{.partition_index = 0, .committed_offset = 1}}});
  const auto waiting = std::make_shared<TestRequest>(wire::OffsetCommitRequest::info(), &commit, 8);
  cluster.at(1).handle(waiting);
  cluster.at(1).groups().on_leadership(cluster.partition(1, offsets), false);
  EXPECT_FALSE(waiting->answered());
  cluster.pass(std::chrono::milliseconds(0));
  const auto response = TestBroker::read<wire::OffsetCommitResponse>(*waiting);
  EXPECT_EQ(static_cast<ErrorCode>(response.topics.at(0).partitions.at(0).error_code), ErrorCode::NOT_COORDINATOR);
}

}  // namespace failing_meanwhile_test
}  // namespace castellan::broker
