// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/membership/log_reporter.h"

#include <gtest/gtest.h>

#include "broker/testing/test_broker.h"
#include "broker/testing/test_requests.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/messages/broker_heartbeat_request.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker {
namespace log_reporter_test {

using namespace std::chrono_literals;
using Reports = std::vector<wire::LogReport>;

std::vector<wire::BrokerHeartbeatRequest> take_heartbeats(TestBroker& test) {
  std::vector<wire::BrokerHeartbeatRequest> heartbeats;
  for (const auto& request : std::exchange(test.controller.requests, {})) {
    if (request.api_key == wire::BrokerHeartbeatRequest::info().key)
      heartbeats.push_back(
          wire::decode_exactly<wire::BrokerHeartbeatRequest>(request.api_version, request.body).value());
  }
  return heartbeats;
}

Reports reports_of(const wire::BrokerHeartbeatRequest& heartbeat) {
  return wire::decode_log_reports(heartbeat.unknown_tagged_fields).value().value();
}

Reports take_reports(TestBroker& test) {
  Reports all;
  for (const auto& heartbeat : take_heartbeats(test)) std::ranges::copy(reports_of(heartbeat), std::back_inserter(all));
  return all;
}

void set_leader(TestBroker& test, TopicId topic, int32_t leader) {
  test.apply(wire::PartitionChangeRecord{.partition_id = 0, .topic_id = topic.value, .leader = leader}, 0);
  test.publish();
}

const TopicId leaderless_topic{Uuid{77, 0x8000000000000000}};

// The topic is in the first image, and the disk has none of its folders.
TopicId start_with_leaderless_topic(TestBroker& test, int32_t partitions) {
  const TopicId topic = leaderless_topic;
  test.apply(wire::TopicRecord{.name = "t", .topic_id = topic.value}, 0);
  for (int32_t index = 0; index < partitions; ++index) {
    test.apply(wire::PartitionRecord{.partition_id = index,
                                     .topic_id = topic.value,
                                     .replicas = {1, 2},
                                     .leader = -1,
                                     .leader_epoch = 3,
                                     .partition_epoch = 5,
                                     .directories = {test_directory, Uuid{5, 5}}},
               1);
  }
  test.start();
  return topic;
}

TEST(LogReporter, reports_a_leaderless_log_at_once_and_then_with_each_heartbeat_until_it_has_a_leader) {
  TestBroker test;
  test.start();
  const TopicId topic = test.create_topic("t", 2);
  test.produce("t", 1);
  set_leader(test, topic, 1);
  test.produce("t", 2);
  test.produce("t", 3);
  set_leader(test, topic, 1);  // an epoch without records
  EXPECT_EQ(take_reports(test), Reports{});
  set_leader(test, topic, -1);
  const Reports expected{{.partition = {topic, 0},
                          .leader_epoch = 3,
                          .end = {1, 1, 3},
                          .history = {.high_watermark = 3, .earlier_epochs = {{0, 0}}}}};
  EXPECT_EQ(take_reports(test), expected);
  test.publish();
  EXPECT_EQ(take_reports(test), Reports{});
  test.pass(2s);
  EXPECT_EQ(take_reports(test), expected);
  set_leader(test, topic, 1);
  test.pass(2s);
  EXPECT_EQ(take_reports(test), Reports{});
}

TEST(LogReporter, a_missing_folder_is_reported_as_replaced_and_made_only_when_the_partition_has_a_leader) {
  TestBroker test;
  const TopicId topic = start_with_leaderless_topic(test, 1);
  EXPECT_EQ(take_reports(test),
            (Reports{{.partition = {topic, 0}, .leader_epoch = 3, .condition = wire::LogCondition::replaced}}));
  EXPECT_FALSE(test.files->exists("/data/t-0"));
  set_leader(test, topic, 2);
  EXPECT_TRUE(test.files->exists("/data/t-0"));
  set_leader(test, topic, -1);
  EXPECT_EQ(take_reports(test).at(0).condition, wire::LogCondition::replaced) << "it has not caught up yet";
}

TEST(LogReporter, a_log_is_reported_only_when_its_records_are_on_disk) {
  TestBroker test;
  test.start();
  const TopicId topic = test.create_topic("t", 1);
  test.produce("t", 1000);
  store::Partition& partition = *test.broker->partitions().hosted({topic, 0});
  store::Flusher::hold(partition);
  test.send(produce("t", 0, batch_of({"unsynced"}), 1), 9);
  set_leader(test, topic, -1);
  EXPECT_EQ(take_reports(test), Reports{});
  test.broker->partitions().flusher().release(partition.id());
  test.pass(0ms);
  test.pass(0ms);
  EXPECT_EQ(take_reports(test).at(0).end.offset, 2);
}

TEST(LogReporter, a_start_waits_for_a_log_whose_folder_is_in_use_and_never_reports_it_as_offline) {
  TestBroker test;
  TestBroker::must(test.files->make_directories("/data/t-0"));
  // The sync of its missing partition.metadata holds such a lease, which postpones the recovery.
  std::shared_ptr<const void> lease;
  std::function<void()> take_lease = [&] {
    if (auto* partition = test.broker->partitions().hosted({leaderless_topic, 0})) lease = partition->lease_folder();
    else test.workers.before = take_lease;
  };
  test.workers.before = take_lease;
  start_with_leaderless_topic(test, 1);
  ASSERT_TRUE(lease);
  for (int i = 0; i < 3; ++i) test.pass(10ms);
  EXPECT_FALSE(test.ready) << "a loss in that log would come too late for the registration";
  EXPECT_EQ(take_reports(test), Reports{});
  lease.reset();
  for (int i = 0; i < 3; ++i) test.pass(10ms);
  EXPECT_TRUE(test.ready);
  EXPECT_EQ(take_reports(test).at(0).condition, wire::LogCondition::replaced) << "the folder has no segment";
}

TEST(LogReporter, many_partitions_take_several_heartbeats_and_a_new_controller_gets_all_again) {
  TestBroker test;
  constexpr size_t partitions = LogReporter::reports_per_heartbeat + 1;
  start_with_leaderless_topic(test, partitions);
  std::vector<std::pair<size_t, bool>> sizes_and_fences;
  for (const auto& heartbeat : take_heartbeats(test)) {
    if (const size_t size = reports_of(heartbeat).size()) sizes_and_fences.emplace_back(size, heartbeat.want_fence);
  }
  sizes_and_fences.resize(2);
  EXPECT_EQ(sizes_and_fences, (std::vector<std::pair<size_t, bool>>{{partitions - 1, true}, {1, false}}));
  test.broker->on_controller_changed();
  test.loop.run();
  EXPECT_EQ(take_reports(test).size(), partitions);
}

}  // namespace log_reporter_test
}  // namespace castellan::broker
