// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A Produce request waits for the checkpoint files that must be written before its append.

#include <gtest/gtest.h>

#include "broker/testing/test_broker.h"
#include "broker/testing/test_requests.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker {
namespace produce_checkpoints_test {

class ProduceCheckpoints : public testing::Test {
 protected:
  void SetUp() override {
    test_.start();
    topic_ = test_.create_topic("t", 1, {{"flush.messages", "1"}});
    ASSERT_EQ(error_in(*send("a")), ErrorCode::NONE);
    ASSERT_EQ(error_in(*send("b")), ErrorCode::NONE);
    test_.pass(std::chrono::seconds(61));
  }

  // The loop does not learn that a worker's task has ended.
  void hold_workers() {
    test_.workers.before = [this] { queued_ = test_.loop.tasks.size(); };
    test_.workers.meanwhile = [this] {
      for (auto& tasks = test_.loop.tasks; tasks.size() > queued_; tasks.pop_back())
        held_.push_back(std::move(tasks.back()));
      hold_workers();
    };
  }
  void release_workers() {
    test_.workers.before = test_.workers.meanwhile = nullptr;
    for (Task& task : std::exchange(held_, {})) test_.loop.post(std::move(task));
    test_.loop.run();
  }
  store::Partition& partition() { return *test_.broker->partitions().find("t", 0).partition; }
  void truncate() {
    ASSERT_TRUE(partition().log()->truncate_to(1));
    test_.broker->partitions().after_truncation(partition());
  }
  std::shared_ptr<TestRequest> send(std::string_view value) {
    return test_.send(produce("t", 0, batch_of({value})), 9);
  }
  static std::optional<ErrorCode> error_in(const TestRequest& request) {
    if (!request.answer) return std::nullopt;
    return error_of(TestBroker::read<wire::ProduceResponse>(request));
  }

  TestBroker test_;
  TopicId topic_;
  size_t queued_ = 0;
  std::vector<Task> held_;
};

TEST_F(ProduceCheckpoints, waits_for_a_lowered_recovery_point) {
  hold_workers();
  truncate();
  const auto request = send("c");
  EXPECT_FALSE(request->answered());
  EXPECT_EQ(partition().log()->log_end_offset(), 1);
  release_workers();
  EXPECT_EQ(error_in(*request), ErrorCode::NONE);
  EXPECT_EQ(partition().log()->log_end_offset(), 2);
}

TEST_F(ProduceCheckpoints, gets_the_error_of_the_write_that_it_waited_for) {
  test_.files->fail_when([](auto /*operation*/, const std::string& path) {
    return path.contains("recovery-point-offset-checkpoint") ? std::optional(ENOSPC) : std::nullopt;
  });
  hold_workers();
  truncate();
  const auto request = send("c");
  EXPECT_FALSE(request->answered());
  release_workers();
  test_.pass(std::chrono::seconds(1));
  EXPECT_EQ(error_in(*request), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_EQ(partition().log()->log_end_offset(), 1);
}

TEST_F(ProduceCheckpoints, waits_until_the_entries_of_a_deleted_topic_of_that_name_are_gone) {
  hold_workers();
  test_.delete_topic(topic_);
  test_.create_topic("t", 1);
  test_.pass(std::chrono::seconds(5));
  const auto request = send("c");
  EXPECT_FALSE(request->answered());
  release_workers();
  EXPECT_EQ(error_in(*request), ErrorCode::NONE);
  EXPECT_EQ(partition().log()->log_end_offset(), 1);
}

TEST_F(ProduceCheckpoints, is_refused_if_the_topic_is_deleted_meanwhile) {
  hold_workers();
  truncate();
  const auto request = send("c");
  test_.delete_topic(topic_);
  release_workers();
  EXPECT_EQ(error_in(*request), ErrorCode::NOT_LEADER_OR_FOLLOWER);
}

TEST_F(ProduceCheckpoints, waits_no_longer_than_its_timeout_and_holds_up_no_other_partition) {
  test_.create_topic("u", 1, unsynced_topic);
  hold_workers();
  truncate();
  const Bytes records = batch_of({"c"});
  auto both = produce("t", 0, records);
  both.topic_data.push_back(produce("u", 0, records).topic_data.front());
  const auto request = test_.send(both, 9);
  EXPECT_EQ(test_.broker->partitions().find("u", 0).partition->log()->log_end_offset(), 1);
  test_.pass(std::chrono::milliseconds(both.timeout_ms - 1));
  EXPECT_FALSE(request->answered());
  test_.pass(std::chrono::milliseconds(1));
  ASSERT_EQ(error_in(*request), ErrorCode::REQUEST_TIMED_OUT);
  EXPECT_EQ(TestBroker::read<wire::ProduceResponse>(*request).responses.at(1).partition_responses.at(0).error_code, 0);
  release_workers();
  EXPECT_EQ(partition().log()->log_end_offset(), 1);
}

TEST_F(ProduceCheckpoints, with_acks_1_waits_although_its_timeout_is_zero) {
  hold_workers();
  truncate();
  const Bytes records = batch_of({"c"});
  auto body = produce("t", 0, records, 1);
  body.timeout_ms = 0;
  const auto request = test_.send(body, 9);
  test_.pass(std::chrono::seconds(1));
  release_workers();
  EXPECT_EQ(error_in(*request), ErrorCode::NONE);
}

TEST_F(ProduceCheckpoints, a_batch_that_timed_out_is_not_overtaken) {
  const auto send_sequence = [&](int32_t sequence) {
    const Bytes records = batch_of({"c"}, {.producer_id = 5, .producer_epoch = 0, .base_sequence = sequence});
    return test_.send(produce("t", 0, records), 9);
  };
  hold_workers();
  truncate();
  const auto first = send_sequence(0);
  test_.pass(std::chrono::seconds(1));
  ASSERT_EQ(error_in(*first), ErrorCode::REQUEST_TIMED_OUT);
  release_workers();
  EXPECT_EQ(error_in(*send_sequence(1)), ErrorCode::REQUEST_TIMED_OUT);
  EXPECT_EQ(error_in(*send_sequence(0)), ErrorCode::NONE);
  EXPECT_EQ(error_in(*send_sequence(1)), ErrorCode::NONE);
}

}  // namespace produce_checkpoints_test
}  // namespace castellan::broker
