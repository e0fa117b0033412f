// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A restart moves the leadership of each partition, so any work for an idle one counts 100,000 times.

#include <gtest/gtest.h>

#include "broker/testing/test_cluster.h"
#include "metadata/image/apply.h"

namespace castellan::broker {
namespace hand_over_test {

using Values = std::vector<std::string>;

// Broker 2 leads in epoch 1, which has no records.
struct HandOver : testing::Test, TestCluster {
  HandOver() : TestCluster(2) {
    create_topic("t", {1, 2});
    EXPECT_EQ(produce(1, "t", "a"), ErrorCode::NONE);
    TestBroker::must(log_of(2).flush());
    elect("t", 2, {1, 2});
    run_for(std::chrono::seconds(1));
  }
  log::Log& log_of(int32_t broker) { return *partition(broker, "t").log(); }
  int32_t latest_epoch() { return log_of(2).leader_epochs().entries().back().epoch; }
  void expect_replication_from_1() {
    run_for(std::chrono::seconds(3));
    EXPECT_EQ(produce(1, "t", "b"), ErrorCode::NONE);
    EXPECT_EQ(values(2, "t"), (Values{"a", "b"}));
  }
};

TEST_F(HandOver, a_leader_without_records_follows_without_a_file_operation) {
  elect("t", 2, {1, 2});
  int operations = 0;
  disk(2).fail_when([&](auto /*operation*/, const std::string& path) {
    operations += path.contains("/t-0") ? 1 : 0;
    return std::optional<int>();
  });
  elect("t", 1, {1, 2});
  run_for(std::chrono::seconds(1));
  disk(2).fail_when(nullptr);
  EXPECT_EQ(operations, 0);
  EXPECT_FALSE(log_of(2).epoch_file().is_unwritten());
  expect_replication_from_1();
}

TEST_F(HandOver, an_epoch_with_records_stays_until_the_leader_truncates_it) {
  cut_off(2);
  EXPECT_EQ(produce(2, "t", "lost", 1), ErrorCode::NONE);
  elect("t", 1, {1, 2});
  EXPECT_EQ(latest_epoch(), 1);
}

TEST_F(HandOver, an_epoch_in_the_file_stays_until_the_leader_truncates_it) {
  TestBroker::must(log_of(2).flush());
  log_of(2).epoch_file().withdraw_unused(1);
  EXPECT_EQ(latest_epoch(), 1);
  elect("t", 1, {1, 2});
  expect_replication_from_1();
}

TEST_F(HandOver, the_only_epoch_of_an_emptied_log_stays) {
  log::EpochFile& epochs = log_of(2).epoch_file();
  epochs.replace({}, true);
  TestBroker::must(epochs.assign(1, 1));
  epochs.withdraw_unused(1);
  EXPECT_EQ(epochs.cache().entries().size(), 1U);
}

TEST_F(HandOver, a_stopping_broker_follows_a_new_leader_only_from_inside_the_isr) {
  wire::BrokerRegistrationChangeRecord stopping{.broker_id = 2};
  stopping.broker_epoch = image.cluster.broker(NodeId{2})->epoch.value;
  stopping.in_controlled_shutdown = 1;
  TestBroker::must(image::apply(image, {.version = 1, .message = stopping}, image.last_offset));
  elect("t", 1, {1, 2});
  expect_replication_from_1();
  elect("t", 1, {1});
  EXPECT_EQ(produce(1, "t", "c"), ErrorCode::NONE);
  run_for(std::chrono::seconds(1));
  EXPECT_EQ(values(2, "t"), (Values{"a", "b"}));
}

}  // namespace hand_over_test
}  // namespace castellan::broker
