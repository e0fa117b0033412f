// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The shell of the group coordinator: what clients commit is in the log before they hear of it, and there again after a
// restart. The coordinator's own rules are tested in group/.

#include "coordinator/service/groups.h"

#include <gtest/gtest.h>

#include "broker/testing/test_broker.h"
#include "protocol/record/old_format_testing.h"
#include "protocol/record/reader.h"
#include "replica/manager/replica_manager.h"
#include "replica/manager/topic_names.h"
#include "protocol/wire/messages/find_coordinator_request.h"
#include "protocol/wire/messages/find_coordinator_response.h"
#include "protocol/wire/messages/offset_fetch_request.h"

namespace castellan::broker {
namespace groups_test {

wire::OffsetCommitRequest commit(const std::string& group, int64_t offset) {
  wire::OffsetCommitRequest request;
  request.group_id = group;
  request.topics.push_back({.name = "t", .partitions = {{.partition_index = 0, .committed_offset = offset}}});
  return request;
}

int64_t committed(TestBroker& test, const std::string& group) {
  wire::OffsetFetchRequest ask;
  auto& asked = ask.groups.emplace_back();
  asked.group_id = group;
  asked.topics.emplace().push_back({.name = "t", .partition_indexes = {0}});
  const auto response = test.call<wire::OffsetFetchResponse>(ask, 8);
  return response.groups.at(0).topics.at(0).partitions.at(0).committed_offset;
}

ErrorCode error_of(const wire::OffsetCommitResponse& response) { return static_cast<ErrorCode>(response.topics.at(0).partitions.at(0).error_code); }

TEST(Groups, the_first_question_for_a_coordinator_makes_the_offsets_topic) {
  TestBroker test;
  test.start();
  wire::FindCoordinatorRequest ask;
  ask.coordinator_keys = {"g"};
  test.controller.requests.clear();
  EXPECT_EQ(test.call<wire::FindCoordinatorResponse>(ask, 4).coordinators.at(0).error_code, static_cast<int16_t>(ErrorCode::COORDINATOR_NOT_AVAILABLE));
  EXPECT_EQ(std::ranges::count(test.controller.requests, 19, &io::ControllerRequest::api_key), 1);
  test.create_topic(std::string(store::offsets_topic), 2, {{"cleanup.policy", "compact"}});
  const auto found = test.call<wire::FindCoordinatorResponse>(ask, 4).coordinators.at(0);
  EXPECT_EQ(found.error_code, 0);
  EXPECT_EQ(found.node_id, 1);
  EXPECT_EQ(found.port, 9092);
}

TEST(Groups, without_the_offsets_topic_nobody_is_the_coordinator) {
  TestBroker test;
  test.start();
  test.create_topic("t", 1);
  EXPECT_EQ(error_of(test.call<wire::OffsetCommitResponse>(commit("g", 5), 8)), ErrorCode::NOT_COORDINATOR);
}

TEST(Groups, committed_offsets_are_there_after_a_restart_with_or_without_a_clean_stop) {
  for (const bool clean : {true, false}) {
    auto disk = std::make_shared<io::MemoryFileSystem>();
    image::Image metadata;
    {
      TestBroker test({}, disk);
      test.start();
      test.create_topic("t", 1);
      test.create_topic(std::string(store::offsets_topic), 2, {{"cleanup.policy", "compact"}});
      for (const auto group : {"a", "b", "c"}) EXPECT_EQ(error_of(test.call<wire::OffsetCommitResponse>(commit(group, 7), 8)), ErrorCode::NONE);
      EXPECT_EQ(error_of(test.call<wire::OffsetCommitResponse>(commit("b", 9), 8)), ErrorCode::NONE);
      metadata = test.image;
      if (clean) {
        test.broker->begin_shutdown([] {});
        test.loop.run();
      }
    }
    TestBroker test({}, disk);
    test.image = metadata;
    test.start();
    EXPECT_EQ(committed(test, "a"), 7) << clean;
    EXPECT_EQ(committed(test, "b"), 9) << clean;
    EXPECT_EQ(committed(test, "c"), 7) << clean;
    EXPECT_EQ(committed(test, "none"), -1) << clean;
  }
}

TEST(Groups, a_commit_gets_its_response_if_a_move_replaces_the_log_right_after_the_high_watermark_has_advanced) {
  TestBroker test(config::ConfigMap{{"offsets.topic.num.partitions", "1"}});
  test.start();
  test.create_topic("t", 1);
  const TopicId topic = test.create_topic(std::string(store::offsets_topic), 1, {{"flush.messages", "1"}});
  store::ReplicaManager& partitions = test.broker->partitions();
  store::Partition& partition = *partitions.hosted({topic, 0});
  store::Flusher::hold(partition);
  const auto request = test.send(commit("g", 5), 8);
  partitions.flusher().release(partition.id());
  while (partition.high_watermark() == 0) {
    ASSERT_FALSE(test.loop.tasks.empty());
    const auto task = std::move(test.loop.tasks.front());
    test.loop.tasks.pop_front();
    task();
  }
  ASSERT_FALSE(request->answered());
  auto log = partition.set_offline(store::Replica::Closed{}, "it is moved");
  partition.set_log(test.clock.monotonic(), std::move(log), partition.directory());
  test.loop.run();
  ASSERT_TRUE(request->answered());
  EXPECT_EQ(error_of(TestBroker::read<wire::OffsetCommitResponse>(*request)), ErrorCode::NONE);
}

TEST(Groups, a_commit_that_has_gone_bad_on_disk_since_it_was_written_is_not_loaded) {
  TestBroker test(config::ConfigMap{{"offsets.topic.num.partitions", "1"}});
  test.start();
  test.create_topic("t", 1);
  test.create_topic(std::string(store::offsets_topic), 1, {{"cleanup.policy", "compact"}});
  ASSERT_EQ(error_of(test.call<wire::OffsetCommitResponse>(commit("g", 0x777777), 8)), ErrorCode::NONE);
  const std::string path = "/data/__consumer_offsets-0/00000000000000000000.log";
  const size_t position = as_text(*test.files->read_file(path)).find("\x77\x77\x77");
  TestBroker::must((*test.files->open(path, io::OpenMode::read_write))->write_at(position, Bytes{0x76}));
  const Uuid topic = test.image.topics.by_name(store::offsets_topic)->id.value;
  for (const int32_t leader : {-1, 1}) {
    test.apply(wire::PartitionChangeRecord{.partition_id = 0, .topic_id = topic, .leader = leader}, 1);
    test.publish();
  }
  test.pass(std::chrono::seconds(1));
  wire::OffsetFetchRequest ask;
  ask.groups.emplace_back().group_id = "g";
  EXPECT_EQ(test.call<wire::OffsetFetchResponse>(ask, 8).groups.at(0).error_code, static_cast<int16_t>(ErrorCode::NOT_COORDINATOR));
}

TEST(Groups, a_load_goes_on_when_the_check_finds_no_damage_where_its_read_has_failed) {
  TestBroker test(config::ConfigMap{{"offsets.topic.num.partitions", "1"}});
  test.start();
  test.create_topic("t", 1);
  const Uuid topic = test.create_topic(std::string(store::offsets_topic), 1, {{"cleanup.policy", "compact"}}).value;
  ASSERT_EQ(error_of(test.call<wire::OffsetCommitResponse>(commit("g", 0x777777), 8)), ErrorCode::NONE);
  const std::string path = "/data/__consumer_offsets-0/00000000000000000000.log";
  const size_t position = as_text(*test.files->read_file(path)).find("\x77\x77\x77");
  const auto write = [&](uint8_t byte) { TestBroker::must((*test.files->open(path, io::OpenMode::read_write))->write_at(position, Bytes{byte})); };
  test.apply(wire::PartitionChangeRecord{.partition_id = 0, .topic_id = topic, .leader = -1}, 1);
  test.publish();
  test.pass(std::chrono::seconds(1));
  write(0x76);
  // This stands for a compaction that replaces the segment before the check reads it.
  test.workers.before = [&] { write(0x77); };
  test.apply(wire::PartitionChangeRecord{.partition_id = 0, .topic_id = topic, .leader = 1}, 1);
  test.publish();
  wire::OffsetFetchRequest ask;
  ask.groups.emplace_back().group_id = "g";
  ASSERT_NE(test.call<wire::OffsetFetchResponse>(ask, 8).groups.at(0).error_code, 0);
  test.pass(std::chrono::seconds(2));
  EXPECT_EQ(test.call<wire::OffsetFetchResponse>(ask, 8).groups.at(0).error_code, 0);
}

// A log that was upgraded from before 0.11 begins with messages of formats 0 and 1, alone or compressed.
TEST(Groups, offsets_that_lie_there_in_old_messages_are_read) {
  const auto disk = std::make_shared<io::MemoryFileSystem>();
  const config::ConfigMap settings = {{"offsets.topic.num.partitions", "1"}};
  image::Image metadata;
  {
    TestBroker test(settings, disk);
    test.start();
    test.create_topic("t", 1);
    test.create_topic(std::string(store::offsets_topic), 1, {{"cleanup.policy", "compact"}});
    EXPECT_EQ(error_of(test.call<wire::OffsetCommitResponse>(commit("new", 5), 8)), ErrorCode::NONE);
    metadata = test.image;
    test.broker->begin_shutdown([] {});
    test.loop.run();
  }
  // The same record under other names, as older brokers had laid it down.
  const std::string path = "/data/__consumer_offsets-0/00000000000000000000.log";
  auto file = disk->open(path, io::OpenMode::read_write).value();
  Bytes batch(file->size().value());
  ASSERT_EQ(file->read_at(0, batch).value(), batch.size());
  record::RecordReader reader{record::BatchView(batch)};
  record::Record record;
  ASSERT_TRUE(reader.next(record).value());
  const std::string value(as_text(*record.value));
  const auto key_of = [&](std::string_view group) {
    std::string key(as_text(*record.key));
    return key.replace(key.find("new"), 3, group);
  };
  const std::string zero = key_of("abc"), one = key_of("def"), held = key_of("ghi");
  using record::old_message;
  Bytes content;
  for (const auto& piece : {old_message({.offset = 0, .magic = 0, .key = zero, .value = value}), old_message({.offset = 1, .magic = 1, .key = one, .value = value, .timestamp = 7}),
                            record::old_compressed({.offset = 3}, record::Compression::gzip, {old_message({.offset = 0, .key = held, .value = value}), old_message({.offset = 1, .key = one})})}) {
    content.insert(content.end(), piece.begin(), piece.end());
  }
  record::set_base_offset(batch, 4);
  content.insert(content.end(), batch.begin(), batch.end());
  ASSERT_TRUE(file->truncate(0).has_value() && file->write_at(0, content).has_value());
  for (const char* name : {"/data/.kafka_cleanshutdown", "/data/recovery-point-offset-checkpoint", "/data/replication-offset-checkpoint"}) ASSERT_TRUE(disk->remove(name).has_value());

  TestBroker test(settings, disk);
  test.image = metadata;
  test.start();
  EXPECT_EQ(committed(test, "abc"), 5);
  EXPECT_EQ(committed(test, "ghi"), 5);
  EXPECT_EQ(committed(test, "new"), 5);
  EXPECT_EQ(committed(test, "def"), -1) << "its tombstone came behind it";
}

TEST(Groups, a_commit_that_the_disk_refuses_is_not_acknowledged) {
  TestBroker test;
  test.start();
  test.create_topic("t", 1);
  test.create_topic(std::string(store::offsets_topic), 2, {{"cleanup.policy", "compact"}});
  test.files->set_capacity(1);
  EXPECT_NE(error_of(test.call<wire::OffsetCommitResponse>(commit("g", 5), 8)), ErrorCode::NONE);
}

TEST(Groups, offsets_of_a_topic_that_is_deleted_go_with_it) {
  TestBroker test;
  test.start();
  const auto id = test.create_topic("t", 1);
  test.create_topic(std::string(store::offsets_topic), 2, {{"cleanup.policy", "compact"}});
  test.call<wire::OffsetCommitResponse>(commit("g", 5), 8);
  test.delete_topic(id);
  test.create_topic("t", 1);
  EXPECT_EQ(committed(test, "g"), -1);
}

TEST(Groups, a_member_that_joins_hears_of_it_when_its_group_is_complete) {
  TestBroker test;
  test.start();
  test.create_topic(std::string(store::offsets_topic), 2, {{"cleanup.policy", "compact"}});
  wire::JoinGroupRequest join;
  join.group_id = "g";
  join.session_timeout_ms = 10'000;
  join.rebalance_timeout_ms = 10'000;
  join.protocol_type = "consumer";
  join.protocols.push_back({.name = "range", .metadata = {1}});
  const auto first = test.call<wire::JoinGroupResponse>(join, 7);
  EXPECT_EQ(first.error_code, static_cast<int16_t>(ErrorCode::MEMBER_ID_REQUIRED));
  join.member_id = first.member_id;
  const auto request = test.send(join, 7);
  test.pass(std::chrono::milliseconds(1));
  const auto joined = TestBroker::read<wire::JoinGroupResponse>(*request);
  EXPECT_EQ(joined.generation_id, 1);
  EXPECT_EQ(joined.leader, joined.member_id);
}

}  // namespace groups_test
}  // namespace castellan::broker
