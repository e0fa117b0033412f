// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A change of a log wakes the fetches that wait for it, and an answer lets its connection's next request in. Either may
// meet a disk that fails, and the whole directory is offline before the change is through: that is no crash.

#include <gtest/gtest.h>

#include "broker/test_cluster.h"
#include "coordinator/groups.h"
#include "store/topic_names.h"
#include "wire/messages/delete_records_request.h"
#include "wire/messages/delete_records_response.h"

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
  const auto answer = cluster_.call<wire::DeleteRecordsResponse>(1, request, 1);
  expect_directory_offline(1);
  EXPECT_EQ(static_cast<ErrorCode>(answer.topics.at(1).partitions.at(0).error_code), ErrorCode::KAFKA_STORAGE_ERROR);
}

// As on a connection with another request behind this one.
struct FollowedRequest final : TestRequest {
  using TestRequest::TestRequest;
  void send(wire::OutputChain frame) override {
    TestRequest::send(std::move(frame));
    next();
  }
  std::function<void()> next;
};

TEST(FailingNextRequest, under_a_coordinator_that_begins_a_new_epoch) {
  TestCluster cluster(2);
  cluster.may_end = true;
  const std::string offsets(store::offsets_topic);
  cluster.create_topic("t", {1});
  cluster.create_topic(offsets, {1, 2});
  cluster.pass(std::chrono::seconds(1));
  cluster.cut_off(2);

  wire::OffsetCommitRequest commit;
  commit.group_id = "g";
  commit.topics.push_back({.name = "t", .partitions = {{.partition_index = 0, .committed_offset = 1}}});
  const auto waiting = std::make_shared<FollowedRequest>(wire::OffsetCommitRequest::info(), &commit, 8);
  waiting->next = [&] {
    cluster.disk(1).fail_when([](auto /*operation*/, const std::string& /*path*/) { return std::optional(EIO); });
    const Bytes batch = batch_of({"a"});
    const auto records = produce("t", 0, batch);
    cluster.at(1).handle(std::make_shared<TestRequest>(wire::ProduceRequest::info(), &records, 9));
    EXPECT_TRUE(cluster.partition(1, offsets).offline());
  };
  cluster.at(1).handle(waiting);
  ASSERT_FALSE(waiting->answered());

  cluster.elect(offsets, 1, {1, 2});
  EXPECT_TRUE(waiting->answered());
}

}  // namespace failing_meanwhile_test
}  // namespace castellan::broker
