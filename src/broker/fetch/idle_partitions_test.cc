// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a fetch session does with partitions that have no news.

#include "broker/fetch/idle_partitions.h"

#include <gtest/gtest.h>

#include "broker/observability/metrics.h"
#include "broker/observability/metrics_sample.h"
#include "broker/testing/test_cluster.h"
#include "protocol/wire/messages/delete_records_request.h"
#include "protocol/wire/messages/delete_records_response.h"

namespace castellan::broker {
namespace idle_partitions_test {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Indexes = std::vector<int32_t>;

class IdlePartitionsTest : public testing::Test {
 protected:
  static constexpr int32_t partitions = 100;

  // After the second request, every partition is idle.
  void SetUp() override {
    test_.start();
    topic_ = test_.create_topic("t", partitions);
    auto request = fetch("t", 0, 0, 0);
    for (int32_t index = 1; index < partitions; ++index)
      request.topics[0].partitions.push_back({.partition = index, .partition_max_bytes = 1 << 20});
    request.session_epoch = 0;
    session_ = test_.call<wire::FetchResponse>(request, 12).session_id;
    ASSERT_EQ(told(test_.send(next(0), 12)), Indexes{});
  }
  void TearDown() override { EXPECT_EQ(IdlePartitions::find_lost_change(*test_.broker), ""); }

  wire::FetchRequest next(int32_t min_bytes) {
    return {.max_wait_ms = 500, .min_bytes = min_bytes, .session_id = session_, .session_epoch = ++epoch_};
  }
  wire::FetchRequest next_from(int32_t index, int64_t offset, int32_t min_bytes) {
    auto request = next(min_bytes);
    request.topics = fetch("t", index, offset).topics;
    return request;
  }
  void append(int32_t index) {
    const Bytes batch = batch_of({"value"});
    ASSERT_EQ(error_of(test_.call<wire::ProduceResponse>(produce("t", index, batch), 9)), ErrorCode::NONE);
  }
  static Indexes told(const std::shared_ptr<TestRequest>& request) {
    Indexes indexes;
    const auto response = TestBroker::read<wire::FetchResponse>(*request);
    EXPECT_EQ(response.error_code, 0);
    for (const auto& topic : response.responses) {
      for (const auto& data : topic.partitions) indexes.push_back(data.partition_index);
    }
    return indexes;
  }

  int locks_ = 0;
  TestBroker test_{{}, nullptr, [this](Surroundings& world) { world.before_lock = [this] { ++locks_; }; }};
  TopicId topic_;
  int32_t session_ = 0;
  int32_t epoch_ = 0;
};

TEST_F(IdlePartitionsTest, a_request_locks_only_the_partitions_that_have_changed) {
  locks_ = 0;
  EXPECT_EQ(told(test_.send(next(0), 12)), Indexes{});
  EXPECT_EQ(locks_, 0);
  append(70), append(7);
  locks_ = 0;
  EXPECT_EQ(told(test_.send(next(1), 12)), (Indexes{7, 70}));
  EXPECT_EQ(locks_, 2);
}

TEST_F(IdlePartitionsTest, a_record_wakes_the_fetch_and_comes_again_until_the_reader_moves_on) {
  const auto waiting = test_.send(next(1), 12);
  ASSERT_FALSE(waiting->answered());
  append(42);
  EXPECT_EQ(values_of(TestBroker::read<wire::FetchResponse>(*waiting)), std::vector<std::string>{"value"});
  EXPECT_EQ(told(test_.send(next(1), 12)), Indexes{42});
  const auto expiring = test_.send(next_from(42, 1, 1), 12);
  test_.pass(milliseconds(500));
  EXPECT_EQ(told(expiring), Indexes{});
  locks_ = 0;
  test_.send(next(0), 12);
  EXPECT_EQ(locks_, 0);
  EXPECT_EQ(told(test_.send(next_from(42, 0, 1), 12)), Indexes{42}) << "a seek needs no change of the partition";
}

TEST_F(IdlePartitionsTest, the_bytes_of_partitions_that_change_one_by_one_add_up) {
  const auto batch_bytes = static_cast<int32_t>(batch_of({"value"}).size());
  const auto waiting = test_.send(next(31 * batch_bytes), 12);
  for (int32_t index = 0; index < 30; ++index) append(index);
  ASSERT_FALSE(waiting->answered());
  append(29);
  EXPECT_EQ(told(waiting).size(), 30U);
}

TEST_F(IdlePartitionsTest, a_partition_that_finds_no_room_in_a_response_is_first_in_the_next) {
  append(1), append(2);
  auto request = next(1);
  request.max_bytes = 1;
  const auto first = test_.call<wire::FetchResponse>(request, 12).responses.at(0).partitions;
  ASSERT_EQ(first.at(1).records.size(), 0U);
  request.session_epoch = ++epoch_;
  const auto second = test_.call<wire::FetchResponse>(request, 12).responses.at(0).partitions;
  EXPECT_EQ(second.at(0).partition_index, 2);
  EXPECT_GT(second.at(0).records.size(), 0U);
}

TEST_F(IdlePartitionsTest, a_new_log_start_and_a_deleted_topic_are_reported) {
  append(3);
  test_.send(next_from(3, 1, 0), 12);
  wire::DeleteRecordsRequest deletion{.timeout_ms = 1000};
  deletion.topics.push_back({.name = "t", .partitions = {{.partition_index = 3, .offset = 1}}});
  test_.call<wire::DeleteRecordsResponse>(deletion, 2);
  EXPECT_EQ(test_.call<wire::FetchResponse>(next(0), 12).responses.at(0).partitions.at(0).log_start_offset, 1);
  const auto waiting = test_.send(next(1), 12);
  test_.delete_topic(topic_);
  EXPECT_EQ(told(waiting).size(), size_t{partitions});
  EXPECT_EQ(error_of(test_.call<wire::FetchResponse>(next(1), 12)), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
}

TEST_F(IdlePartitionsTest, a_request_that_was_overtaken_leaves_the_change_to_the_later_one) {
  const auto overtaken = test_.send(next(1), 12);
  const auto later = test_.send(next(1), 12);
  append(5);
  EXPECT_EQ(told(later), Indexes{5});
  test_.pass(milliseconds(500));
  EXPECT_EQ(TestBroker::read<wire::FetchResponse>(*overtaken).error_code,
            static_cast<int16_t>(ErrorCode::INVALID_FETCH_SESSION_EPOCH));
  EXPECT_EQ(told(test_.send(next(1), 12)), Indexes{5});
}

TEST_F(IdlePartitionsTest, a_reader_at_the_end_gets_new_records_without_a_read_of_the_file) {
  append(42);
  test_.send(next(1), 12);
  const auto reads = std::make_shared<int>(0);
  test_.files->fail_when([reads](auto operation, const std::string& path) {
    *reads += operation == io::MemoryFileSystem::Operation::read && path.ends_with(".log");
    return std::optional<int>();
  });
  append(42), append(42);
  const auto records = [&] {
    const auto response = test_.call<wire::FetchResponse>(next_from(42, 1, 1), 12);
    EXPECT_EQ(values_of(response).size(), 2U);
    return to_bytes(response.responses.at(0).partitions.at(0).records.view);
  };
  const Bytes from_memory = records();
  EXPECT_EQ(*reads, 0);
  test_.pass(seconds(2));
  EXPECT_EQ(records(), from_memory);
  EXPECT_GT(*reads, 0);
}

TEST_F(IdlePartitionsTest, a_waiting_fetch_reads_only_the_partition_that_woke_it) {
  const auto locks_of_a_wakeup = [&](int32_t first, int32_t count) {
    auto request = fetch("t", first, 0);
    for (int32_t index = first + 1; index < first + count; ++index)
      request.topics[0].partitions.push_back({.partition = index, .partition_max_bytes = 1 << 20});
    request.max_wait_ms = 500, request.min_bytes = 1;
    const auto waiting = test_.send(request, 12);
    locks_ = 0;
    append(first);
    EXPECT_EQ(told(waiting).size(), static_cast<size_t>(count));
    return int{locks_};
  };
  append(99);
  EXPECT_EQ(locks_of_a_wakeup(0, 1), locks_of_a_wakeup(1, 10));
}

TEST_F(IdlePartitionsTest, a_forgotten_partition_wakes_nobody) {
  auto request = next(1);
  request.forgotten_topics_data.push_back({.topic = "t", .partitions = {9}});
  const auto waiting = test_.send(request, 12);
  append(9);
  EXPECT_FALSE(waiting->answered());
}

TEST_F(IdlePartitionsTest, every_partition_is_read_again_under_other_rules) {
  auto request = next(0);
  request.replica_id = 2;  // which has no replica
  EXPECT_EQ(told(test_.send(request, 12)).size(), size_t{partitions});
}

TEST_F(IdlePartitionsTest, each_request_counts_once_for_each_partition) {
  const auto& topic = *test_.broker->partitions().hosted({topic_, 0})->topic_metrics();
  const auto waiting = test_.send(next(1), 12);
  append(1);
  test_.send(next_from(2, 0, 0), 12);
  test_.send(next(0), 12);
  test_.broker->update_metrics([](auto&&) {});
  test_.loop.run();
  EXPECT_EQ(test_.broker->metrics().total(store::TopicMetrics::fetch_requests), 5U * partitions);
  EXPECT_EQ(topic.value(store::TopicMetrics::fetch_requests), 5U * partitions);
}

TEST(IdleFollowers, stay_in_the_isr_and_get_the_next_record) {
  TestCluster cluster(3, {{"replica.lag.time.max.ms", "2000"}});
  cluster.create_topic("t", {1, 2, 3});
  ASSERT_EQ(cluster.produce(1, "t", "a"), ErrorCode::NONE);
  cluster.run_for(seconds(10));
  const auto& state = cluster.partition(1, "t").state();
  ASSERT_NE(state.follower(NodeId{2})->repeated, nullptr);
  EXPECT_LE(cluster.at(1).now().monotonic - state.last_fetch(*state.follower(NodeId{2})).at, milliseconds(600));
  ASSERT_EQ(cluster.produce(1, "t", "b"), ErrorCode::NONE);
  EXPECT_EQ(cluster.values(3, "t"), (std::vector<std::string>{"a", "b"}));
  EXPECT_EQ(cluster.alterations, 0);
}

TEST(IdleFollowers, leave_the_isr_when_they_miss_a_record_and_join_it_without_another) {
  TestCluster cluster(3, {{"replica.lag.time.max.ms", "2000"}});
  cluster.create_topic("t", {1, 2, 3});
  cluster.run_for(seconds(5));
  cluster.cut_off(3);
  ASSERT_EQ(cluster.produce(1, "t", "a", 1), ErrorCode::NONE);
  cluster.run_for(seconds(4));
  ASSERT_EQ(cluster.isr("t"), (Indexes{1, 2}));
  cluster.reconnect(3);
  cluster.run_for(seconds(3));
  ASSERT_EQ(cluster.isr("t").size(), 3U);
  EXPECT_EQ(IdlePartitions::find_lost_change(cluster.at(1)), "");
}

}  // namespace idle_partitions_test
}  // namespace castellan::broker
