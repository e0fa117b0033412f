// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/maintenance/compaction.h"

#include <gtest/gtest.h>

#include "broker/testing/test_broker.h"
#include "protocol/record/builder.h"
#include "protocol/record/reader.h"
#include "replica/manager/replica_manager.h"
#include "protocol/wire/messages/produce_request.h"
#include "protocol/wire/messages/produce_response.h"

namespace castellan::broker {
namespace compaction_test {

void produce(TestBroker& test, std::string_view key, std::string_view value) {
  record::BatchBuilder builder({});
  builder.append(test.clock.wall().milliseconds, as_bytes(key), as_bytes(value));
  const Bytes batch = builder.finish();
  wire::ProduceRequest request;
  request.acks = -1;
  auto& topic = request.topic_data.emplace_back();
  topic.name = "t";
  topic.partition_data.push_back({.index = 0, .records = wire::Records::of(batch)});
  ASSERT_EQ(test.call<wire::ProduceResponse>(request, 9).responses.at(0).partition_responses.at(0).error_code, 0);
}

std::map<std::string, int> keys_in(TestBroker& test) {
  std::map<std::string, int> keys;
  auto& log = *test.broker->partitions().find("t", 0).partition->log();
  for (int64_t offset = log.log_start_offset(); offset < log.log_end_offset();) {
    auto data = log.read(offset, 1 << 20, log.log_end_offset(), true);
    const Bytes bytes = *data->load();
    record::BatchScanner scanner(bytes);
    while (auto batch = *scanner.next()) {
      record::RecordReader reader(*batch);
      record::Record record;
      while (*reader.next(record)) ++keys[std::string(as_text(*record.key))];
      offset = batch->next_offset();
    }
  }
  return keys;
}

// A follower that is away has the aborted record, and needs the marker.
TEST(Compaction, keeps_a_marker_until_new_records_are_compacted_also_where_nothing_is_to_be_retained) {
  for (const std::string retention : {"0", "1"}) {
    TestBroker test;
    test.start();
    test.create_topic("t", 1, {{"cleanup.policy", "compact"}, {"segment.ms", "1"}, {"delete.retention.ms", retention}});
    auto& partitions = test.broker->partitions();
    auto& partition = *partitions.find("t", 0).partition;
    record::BatchBuilder builder({.producer_id = 7, .producer_epoch = 0, .base_sequence = 0, .transactional = true});
    builder.append(test.clock.wall().milliseconds, as_bytes("aborted"), as_bytes("x"));
    Bytes batch = builder.finish();
    TestBroker::must(partitions.append_own(partition, batch));
    TestBroker::must(partitions.append_marker(partition, 7, 1, {}, 2));
    test.clock.advance(std::chrono::milliseconds(5));
    produce(test, "a", "x");
    test.pass(std::chrono::seconds(16));
    EXPECT_EQ(keys_in(test).size(), 2u) << "a, and the key of the marker";
  }
}

TEST(Compaction, keeps_the_last_of_each_key_and_remembers_how_far_it_came) {
  TestBroker test;
  test.start();
  test.create_topic("t", 1, {{"cleanup.policy", "compact"}, {"segment.ms", "1"}, {"min.cleanable.dirty.ratio", "0"}});
  for (int i = 0; i < 10; ++i) {
    produce(test, "a", "x");
    produce(test, "b", "y");
    test.clock.advance(std::chrono::milliseconds(5));  // the next record opens a new segment
  }
  EXPECT_EQ(keys_in(test).at("a"), 10);
  test.pass(std::chrono::seconds(16));
  const auto keys = keys_in(test);
  EXPECT_LE(keys.at("a"), 3);
  EXPECT_GE(keys.at("a"), 1);
  EXPECT_TRUE(test.files->exists("/data/cleaner-offset-checkpoint"));
}

TEST(Compaction, swaps_the_segments_on_both_sides_of_one_that_stays_also_after_a_failed_sync) {
  for (const bool sync_fails : {false, true}) {
    TestBroker test;
    test.start();
    test.create_topic("t", 1, {{"cleanup.policy", "compact"}, {"segment.bytes", "1048576"}, {"min.cleanable.dirty.ratio", "0"}});
    for (const char* key : {"a", "b", "c", "a", "c", "d"}) produce(test, key, std::string(600'000, 'x'));  // one for each segment
    using Operation = io::MemoryFileSystem::Operation;
    bool has_swapped = false, must_fail = sync_fails;
    test.files->fail_when([&](Operation operation, const std::string& path) {
      has_swapped |= operation == Operation::rename && path.ends_with(".log.cleaned");
      const bool fails = has_swapped && operation == Operation::sync_directory && path == "/data/t-0" && std::exchange(must_fail, false);
      return fails ? std::optional(EMFILE) : std::nullopt;
    });
    for (int round = 0; round < 4; ++round) test.pass(std::chrono::seconds(16));
    test.files->fail_when(nullptr);
    EXPECT_FALSE(must_fail);
    EXPECT_EQ(keys_in(test), (std::map<std::string, int>{{"a", 1}, {"b", 1}, {"c", 1}, {"d", 1}}));
    for (const auto& entry : test.files->list("/data/t-0").value()) EXPECT_FALSE(entry.name.ends_with(".cleaned")) << entry.name;
  }
}

// A segment that a power loss brings back below the checkpoint would never be compacted again.
TEST(Compaction, remembers_how_far_it_came_only_when_the_old_segments_are_gone_for_good) {
  TestBroker test;
  test.start();
  test.create_topic("t", 1, {{"cleanup.policy", "compact"}, {"segment.ms", "1"}, {"min.cleanable.dirty.ratio", "0"}});
  for (int i = 0; i < 4; ++i) {
    produce(test, "a", "x");
    test.clock.advance(std::chrono::milliseconds(5));
  }
  using Operation = io::MemoryFileSystem::Operation;
  bool has_unsynced_renames = false;
  int checkpoints = 0;
  test.files->fail_when([&](Operation operation, const std::string& path) {
    if (operation == Operation::rename && path.starts_with("/data/t-0/0") && !path.contains("manifest")) has_unsynced_renames = true;
    if (operation == Operation::sync_directory && path == "/data/t-0") has_unsynced_renames = false;
    if (operation == Operation::write && path.contains("cleaner-offset-checkpoint")) {
      ++checkpoints;
      EXPECT_FALSE(has_unsynced_renames);
    }
    return std::nullopt;
  });
  test.pass(std::chrono::seconds(16));
  test.files->fail_when(nullptr);
  EXPECT_EQ(keys_in(test).at("a"), 2);
  EXPECT_GT(checkpoints, 0);
}

TEST(Compaction, leaves_a_log_alone_whose_policy_is_deletion) {
  TestBroker test;
  test.start();
  test.create_topic("t", 1, {{"segment.ms", "1"}, {"min.cleanable.dirty.ratio", "0"}});
  for (int i = 0; i < 5; ++i) {
    produce(test, "a", "x");
    test.clock.advance(std::chrono::milliseconds(5));
  }
  test.pass(std::chrono::seconds(16));
  EXPECT_EQ(keys_in(test).at("a"), 5);
}

TEST(Compaction, deletes_what_is_old_in_a_log_with_both_policies_at_each_look) {
  TestBroker test;  // the first look after 15 s, the first retention of other logs after 30
  test.start();
  test.create_topic("t", 1, {{"cleanup.policy", "compact,delete"}, {"retention.ms", "1000"}});
  produce(test, "a", "x");
  test.pass(std::chrono::seconds(14));
  const auto& log = *test.broker->partitions().find("t", 0).partition->log();
  EXPECT_EQ(log.log_start_offset(), 0);
  test.pass(std::chrono::seconds(1));
  EXPECT_EQ(log.log_start_offset(), 1);
}

TEST(Compaction, is_all_that_deletes_from_compacted_logs) {
  TestBroker test(config::ConfigMap{{"log.cleaner.enable", "false"}});
  test.start();
  test.create_topic("t", 1, {{"cleanup.policy", "compact,delete"}, {"retention.ms", "1000"}});
  produce(test, "a", "x");
  for (int i = 0; i < 10; ++i) test.pass(std::chrono::minutes(5));
  EXPECT_EQ(test.broker->partitions().find("t", 0).partition->log()->log_start_offset(), 0);
}

TEST(Compaction, comes_again_to_a_log_that_changed_under_it) {
  TestBroker test;
  test.start();
  test.create_topic("t", 1, {{"cleanup.policy", "compact"}, {"segment.ms", "1"}, {"min.cleanable.dirty.ratio", "0"}});
  for (int i = 0; i < 10; ++i) {
    produce(test, "a", "x");
    test.clock.advance(std::chrono::milliseconds(5));
  }
  auto& log = *test.broker->partitions().find("t", 0).partition->log();
  test.workers.meanwhile = [&] {
    TestBroker::must(log.advance_log_start(3));
    EXPECT_GT(*log.delete_old_segments(test.clock.wall()), 0);
  };
  test.pass(std::chrono::seconds(16));
  EXPECT_EQ(test.workers.meanwhile, nullptr);
  EXPECT_LE(keys_in(test).at("a"), 2);
}

// Ten segments with one key, and a compaction that is due at the next look.
struct DueLog {
  DueLog() {
    test.start();
    id = test.create_topic("t", 1, {{"cleanup.policy", "compact"}, {"segment.ms", "1"}, {"min.cleanable.dirty.ratio", "0"}});
    fill();
  }
  void fill() { fill(test); }
  static void fill(TestBroker& broker) {
    for (int i = 0; i < 10; ++i) {
      produce(broker, "a", "x");
      broker.clock.advance(std::chrono::milliseconds(5));
    }
  }
  store::Partition& partition() { return *test.broker->partitions().find("t", 0).partition; }
  void cut_to(int64_t offset) {
    TestBroker::must(partition().log()->truncate_to(offset));
    test.broker->partitions().after_truncation(partition());
  }
  void expect_compacted_and_whole() {
    test.pass(std::chrono::seconds(16));
    ASSERT_EQ(test.failure, "");
    ASSERT_FALSE(partition().offline());
    EXPECT_EQ(keys_in(test).at("a"), 2) << "the last of the sealed segments, and the one in the active segment";
    for (const auto& segment : partition().log()->segments().list())
      EXPECT_TRUE(test.files->exists(fmt::format("/data/t-0/{:020}.log", segment.base_offset))) << segment.base_offset;
  }

  TestBroker test;
  TopicId id;
};

TEST(Compaction, that_was_given_up_does_not_remove_the_files_of_the_next) {
  DueLog due;
  due.test.workers.meanwhile = [&] { due.cut_to(9); };
  due.test.pass(std::chrono::seconds(16));
  produce(due.test, "a", "x");
  due.expect_compacted_and_whole();
}

TEST(Compaction, takes_a_segment_that_was_cut_under_it_for_no_damage) {
  DueLog due;
  due.test.workers.before = [&] { due.cut_to(5); };
  due.test.pass(std::chrono::seconds(16));
  due.fill();
  due.expect_compacted_and_whole();
}

TEST(Compaction, does_not_take_for_compacted_what_was_copied_after_a_cut) {
  DueLog due;
  due.expect_compacted_and_whole();
  due.cut_to(0);
  produce(due.test, "b", "x");
  produce(due.test, "b", "y");
  due.fill();  // beyond the checkpoint again, before the next look
  due.expect_compacted_and_whole();
  EXPECT_EQ(keys_in(due.test).at("b"), 1);
}

TEST(Compaction, does_not_take_for_compacted_what_is_written_where_a_crash_took_the_end) {
  DueLog due;
  due.expect_compacted_and_whole();
  TestBroker::must(due.partition().log()->truncate_to(0));  // nobody hears of it
  TestBroker next({}, due.test.files);
  next.image = due.test.image;
  next.start();
  DueLog::fill(next);
  next.pass(std::chrono::seconds(16));
  EXPECT_EQ(keys_in(next).at("a"), 2);
}

TEST(Compaction, comes_back_to_a_log_whose_damage_was_cut_off) {
  DueLog due;
  const std::string segment = "/data/t-0/00000000000000000003.log";
  Bytes bytes = *due.test.files->read_file(segment);
  bytes.back() ^= 1;
  TestBroker::must((*due.test.files->open(segment, io::OpenMode::read_write))->write_at(0, bytes));
  due.test.pass(std::chrono::seconds(16));
  ASSERT_EQ(due.partition().log()->segments().count(), 10u) << "it is left alone";
  due.cut_to(3);
  due.fill();
  due.expect_compacted_and_whole();
}

TEST(Compaction, waits_while_a_later_segment_is_damaged) {
  DueLog due;
  const auto active = *due.test.files->open("/data/t-0/00000000000000000009.log", io::OpenMode::read_write);
  TestBroker::must(active->write_at(*active->size() - 1, Bytes{0xff}));
  due.partition().log()->integrity().forget_verified();
  ASSERT_FALSE(due.partition().log()->read(9, 1000, 10, true));
  due.test.pass(std::chrono::seconds(16));
  EXPECT_TRUE(due.partition().log()->segments().list().at(0).size > 0 && due.partition().log()->segments().count() == 10);
  due.cut_to(9);
  due.fill();
  due.expect_compacted_and_whole();
}

TEST(Compaction, resumes_when_a_segment_with_damage_below_the_log_start_is_deleted) {
  TestBroker test;
  test.start();
  test.create_topic("t", 1, {{"cleanup.policy", "compact,delete"}, {"segment.ms", "1"}, {"min.cleanable.dirty.ratio", "0"}});
  log::Log& log = *test.broker->partitions().find("t", 0).partition->log();
  produce(test, "a", "x");
  const uint64_t first_batch_end = log.segments().bytes();
  DueLog::fill(test);  // Its first record is in the first segment too.
  TestBroker::must((*test.files->open("/data/t-0/00000000000000000000.log", io::OpenMode::read_write))->write_at(first_batch_end - 1, Bytes{0xff}));
  log.integrity().forget_verified();
  ASSERT_FALSE(log.read(0, 1000, 11, true));
  TestBroker::must(log.advance_log_start(1));
  test.pass(std::chrono::seconds(16));
  ASSERT_EQ(log.segments().count(), 10u);
  TestBroker::must(log.advance_log_start(2));
  for (int i = 0; i < 3; ++i) test.pass(std::chrono::seconds(16));
  EXPECT_EQ(keys_in(test).at("a"), 2);
}

TEST(Compaction, swaps_nothing_in_whose_files_somebody_has_removed) {
  DueLog due;
  due.test.workers.meanwhile = [&] { TestBroker::must(due.test.files->remove("/data/t-0/00000000000000000000.log.cleaned")); };
  due.expect_compacted_and_whole();
}

TEST(Compaction, of_a_replica_that_left_and_came_back_is_no_failure_of_the_disk) {
  DueLog due;
  const auto assign = [&](int32_t broker) {
    wire::PartitionChangeRecord change{.partition_id = 0, .topic_id = due.id.value};
    change.leader = broker;
    change.replicas = change.isr = std::vector{broker};
    due.test.apply(change, 0);
    due.test.broker->on_image(std::make_shared<image::Image>(due.test.image), [] {});
  };
  due.test.workers.before = [&] { assign(2); };
  due.test.workers.meanwhile = [&] { assign(1); };
  due.test.pass(std::chrono::seconds(16));
  ASSERT_EQ(due.test.failure, "");
  due.fill();
  due.expect_compacted_and_whole();
}

}  // namespace compaction_test
}  // namespace castellan::broker
