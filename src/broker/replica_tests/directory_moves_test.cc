// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/moves/directory_moves.h"

#include <gtest/gtest.h>

#include "broker/testing/test_moves.h"
#include "broker/testing/test_requests.h"
#include "log/directory/partition_folder.h"
#include "log/directory/partition_metadata.h"
#include "log/segment.h"
#include "protocol/wire/messages/describe_log_dirs_request.h"
#include "protocol/wire/messages/describe_log_dirs_response.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker {
namespace directory_moves_test {

using move_tests::Values;

class DirectoryMoves : public move_tests::MoveFixture {};

TEST_F(DirectoryMoves, take_an_unmounted_target_offline_and_do_not_create_it_again) {
  begin();
  TestBroker::must(disk_->remove_all(to_));
  EXPECT_EQ(move("t", to_), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_FALSE(test_->broker->partitions().directories().by_path(to_)->online());
  EXPECT_FALSE(disk_->exists(to_));
  EXPECT_EQ(values(), (Values{"a", "b"}));
}

TEST_F(DirectoryMoves, take_a_partition_with_all_its_records_to_another_directory_while_it_is_written) {
  begin();
  EXPECT_EQ(move("t", to_), ErrorCode::NONE);
  put("c");
  EXPECT_EQ(partition().directory(), to_);
  EXPECT_EQ(values(), (Values{"a", "b", "c"}));
  test_->pass(std::chrono::seconds(1));
  const auto left = *disk_->list(from_);
  EXPECT_TRUE(std::ranges::none_of(left, [](const auto& entry) { return entry.name.starts_with("t-0"); }));
  // And it is found there by the next process.
  restart_after_kill();
  EXPECT_EQ(values(), (Values{"a", "b", "c"}));
}

TEST_F(DirectoryMoves, go_no_faster_than_told_and_are_shown_meanwhile) {
  settings_["replica.alter.log.dirs.io.max.bytes.per.second"] = "1";
  begin();
  EXPECT_EQ(move("t", to_), ErrorCode::NONE);
  put("c");
  const auto shown =
      test_->call<wire::DescribeLogDirsResponse>(wire::DescribeLogDirsRequest{.topics = std::nullopt}, 4);
  const auto there =
      std::ranges::find(shown.results, to_, &wire::DescribeLogDirsResponse::DescribeLogDirsResult::log_dir);
  ASSERT_EQ(there->topics.size(), 1u);
  EXPECT_TRUE(there->topics[0].partitions.at(0).is_future_key);
  EXPECT_EQ(there->topics[0].partitions.at(0).offset_lag, 1);
  EXPECT_EQ(partition().directory(), from_);
  // Back to where it is: the copy goes.
  EXPECT_EQ(move("t", from_), ErrorCode::NONE);
  EXPECT_TRUE(test_->broker->moves().all().empty());
}

TEST_F(DirectoryMoves, go_on_where_the_log_begins_when_what_they_lack_is_deleted) {
  settings_["replica.alter.log.dirs.io.max.bytes.per.second"] = "1";
  begin();
  EXPECT_EQ(move("t", to_), ErrorCode::NONE);
  put("c");
  ASSERT_TRUE(partition().log()->advance_log_start(3).has_value());
  put("d");
  wait_until_moved();
  EXPECT_EQ(values_of(test_->call<wire::FetchResponse>(fetch("t", 0, 3, 0), 12)), (Values{"d"}));
}

TEST_F(DirectoryMoves, that_a_recovery_has_interrupted_begin_again) {
  begin();
  ASSERT_EQ(test_->broker->moves().begin(partition(), to_), ErrorCode::NONE);
  disk_->fail_when([](auto operation, const std::string& /*path*/) {
    return operation == io::MemoryFileSystem::Operation::sync ? std::optional(ENOSPC) : std::nullopt;
  });
  const auto flushed = partition().log()->flush();
  disk_->fail_when(nullptr);
  test_->broker->partitions().on_storage_error(partition(), flushed.error());
  ASSERT_TRUE(partition().offline());
  wait_until_moved();
  EXPECT_EQ(values(), (Values{"a", "b"}));
}

TEST_F(DirectoryMoves, that_a_crash_has_interrupted_go_on) {
  settings_["replica.alter.log.dirs.io.max.bytes.per.second"] = "1";
  begin();
  EXPECT_EQ(move("t", to_), ErrorCode::NONE);
  put("c");
  settings_.erase("replica.alter.log.dirs.io.max.bytes.per.second");
  restart_after_kill();
  EXPECT_EQ(values(), (Values{"a", "b", "c"}));
  EXPECT_EQ(partition().directory(), to_);
}

TEST_F(DirectoryMoves, leave_deleted_what_was_deleted_meanwhile_also_after_a_crash) {
  settings_["replica.alter.log.dirs.io.max.bytes.per.second"] = "1";
  settings_["log.flush.offset.checkpoint.interval.ms"] = "1000000000";
  settings_["log.retention.check.interval.ms"] = "1000000000";
  begin();
  EXPECT_EQ(move("t", to_), ErrorCode::NONE);
  ASSERT_TRUE(partition().log()->advance_log_start(1).has_value());
  wait_until_moved();
  restart_after_kill();
  EXPECT_EQ(partition().log()->log_start_offset(), 1);
}

TEST_F(DirectoryMoves, hold_compaction_up_until_they_are_over) {
  settings_["replica.alter.log.dirs.io.max.bytes.per.second"] = "1";
  settings_["alter.log.dirs.replication.quota.window.num"] = "100";
  begin({{"cleanup.policy", "compact"}, {"segment.ms", "1"}, {"min.cleanable.dirty.ratio", "0"}});
  EXPECT_EQ(move("t", to_), ErrorCode::NONE);
  test_->pass(std::chrono::seconds(1));
  put("c");
  test_->pass(std::chrono::seconds(16));
  ASSERT_EQ(partition().directory(), from_);
  EXPECT_EQ(values(), (Values{"a", "b"}));
  EXPECT_EQ(move("t", from_), ErrorCode::NONE);
  test_->pass(std::chrono::seconds(16));
  EXPECT_EQ(values(), (Values{"b"}));
}

TEST_F(DirectoryMoves, of_which_only_the_copy_is_left_end_with_it_where_the_metadata_names_its_directory) {
  begin();
  wire::PartitionChangeRecord assigned;
  assigned.topic_id = partition().id().topic.value;
  assigned.partition_id = 0;
  assigned.directories.emplace({test_->broker->partitions().directories().by_path(to_)->id.value});
  test_->apply(assigned, 1);
  ASSERT_TRUE(disk_->rename(from_ + "/t-0", fmt::format("{}/t-0.{:032}-future", to_, 7)).has_value());
  restart_after_kill();
  EXPECT_EQ(partition().directory(), to_);
  EXPECT_EQ(values(), (Values{"a", "b"}));
}

TEST_F(DirectoryMoves, leave_a_leader_without_records_its_epoch) {
  begin();
  test_->create_topic("empty", 1);
  auto& empty = *test_->broker->partitions().find("empty", 0).partition;
  const std::string to = empty.directory() == "/one" ? "/two" : "/one";
  EXPECT_EQ(move("empty", to), ErrorCode::NONE);
  ASSERT_EQ(empty.directory(), to);
  EXPECT_EQ(empty.log()->leader_epochs().latest().transform([](auto entry) { return entry.epoch; }), 0);
}

// A replica that has diverged is truncated to that offset.
TEST_F(DirectoryMoves, keep_the_start_of_an_epoch_whose_first_records_are_compacted_away) {
  begin({{"cleanup.policy", "compact"}, {"segment.ms", "1"}, {"min.cleanable.dirty.ratio", "0"}});
  wire::PartitionChangeRecord elected{.partition_id = 0, .topic_id = partition().id().topic.value, .leader = 1};
  test_->apply(elected, 1);
  test_->publish();
  for (const auto* value : {"c", "d", "e"}) {
    test_->clock.advance(std::chrono::milliseconds(5));
    put(value);
  }
  test_->pass(std::chrono::seconds(16));
  ASSERT_EQ(values(), Values{"d"});
  EXPECT_EQ(move("t", to_), ErrorCode::NONE);
  wait_until_moved();
  EXPECT_EQ(partition().log()->leader_epochs().entries(), (std::vector<log::EpochEntry>{{0, 0}, {1, 2}}));
}

TEST_F(DirectoryMoves, of_a_replica_that_is_not_here_yet_say_where_it_is_made) {
  begin();
  const auto assign = [&, topic = partition().id().topic](int32_t broker) {
    wire::PartitionChangeRecord change{.partition_id = 0, .topic_id = topic.value};
    change.leader = broker;
    change.replicas = change.isr = std::vector{broker};
    change.directories.emplace({directory_unassigned.value});
    test_->apply(change, 1);
    test_->publish();
  };
  for (const std::string wanted : {"/two", "/one"}) {
    assign(2);
    EXPECT_EQ(move("t", wanted), ErrorCode::REPLICA_NOT_AVAILABLE);
    assign(1);
    EXPECT_EQ(partition().directory(), wanted);
  }
}

TEST_F(DirectoryMoves, sync_nothing_on_the_loop) {
  begin({{"flush.messages", "1"}});
  ASSERT_TRUE(partition().log()->advance_log_start(1).has_value());
  disk_->fail_when([this](auto operation, const std::string& path) {
    using enum io::MemoryFileSystem::Operation;
    EXPECT_TRUE((operation != sync && operation != sync_directory) || test_->workers.working) << path;
    return std::nullopt;
  });
  EXPECT_EQ(move("t", to_), ErrorCode::NONE);
  wait_until_moved();
  put("c");
  disk_->fail_when(nullptr);
  EXPECT_FALSE(disk_->exists(io::join(to_ + "/t-0", log::incomplete_copy_mark)));
}

// Before each step on a worker the original takes a record, and flushes it unless the move holds its flushes.
TEST_F(DirectoryMoves, end_although_the_original_is_written_and_flushed_all_the_time) {
  begin({{"flush.messages", "1"}});
  int appends_left = 1000;
  std::function<void()> append = [&] {
    if (partition().directory() == to_ || --appends_left <= 0) return;
    Bytes batch = batch_of({"x"});
    ASSERT_TRUE(test_->broker->partitions().append_own(partition(), batch));
    test_->broker->partitions().after_append(partition());
  };
  std::function<void()> on_task = [&] {
    test_->loop.post(append);
    test_->workers.before = on_task;
  };
  test_->workers.before = on_task;
  EXPECT_EQ(move("t", to_), ErrorCode::NONE);
  ASSERT_EQ(partition().directory(), to_);
  test_->workers.before = nullptr;
  EXPECT_GT(appends_left, 0);
  const Values all = values();
  EXPECT_EQ(partition().high_watermark(), partition().log()->log_end_offset());
  disk_->crash();
  restart_after_kill();
  EXPECT_EQ(values(), all);
}

TEST_F(DirectoryMoves, that_a_crash_left_with_two_folders_use_the_original_whatever_the_metadata_says) {
  begin();
  wire::PartitionChangeRecord assigned{.partition_id = 0, .topic_id = partition().id().topic.value};
  assigned.directories.emplace({test_->broker->partitions().directories().by_path(to_)->id.value});
  test_->apply(assigned, 1);
  ASSERT_TRUE(log::prepare_partition_folder(*disk_, to_ + "/t-0", partition().id().topic));
  ASSERT_TRUE(disk_->open(io::join(to_ + "/t-0", log::incomplete_copy_mark), io::OpenMode::create));
  restart_after_kill();
  EXPECT_EQ(values(), (Values{"a", "b"}));
  wait_until_moved();
  EXPECT_EQ(values(), (Values{"a", "b"}));
}

TEST_F(DirectoryMoves, leave_a_marked_copy_unused_while_the_original_may_be_in_an_offline_directory) {
  begin();
  const std::string mark = io::join(to_ + "/t-0", log::incomplete_copy_mark);
  ASSERT_TRUE(disk_->rename(from_ + "/t-0", to_ + "/t-0") && disk_->open(mark, io::OpenMode::create));
  disk_->fail_when([this](auto operation, const std::string& path) {
    return operation == io::MemoryFileSystem::Operation::list && path == from_ ? std::optional(EIO) : std::nullopt;
  });
  restart_after_kill();
  EXPECT_TRUE(partition().offline_reason().contains("incomplete copy")) << partition().offline_reason();
  disk_->fail_when(nullptr);
  restart_after_kill();
  EXPECT_EQ(values(), (Values{"a", "b"}));
  EXPECT_FALSE(disk_->exists(mark));
}

TEST_F(DirectoryMoves, wait_while_offsets_are_missing_that_another_replica_may_have) {
  begin({{"internal.segment.bytes", "100"}});
  put("c");
  test_->loop.run();  // The flush records the segment.
  const std::string second = from_ + "/t-0/" + log::segment_file_name(1, log::log_suffix);
  ASSERT_TRUE((*disk_->open(second, io::OpenMode::read_write))->truncate(0));
  wire::PartitionChangeRecord change{.partition_id = 0, .topic_id = partition().id().topic.value};
  change.replicas = std::vector{1, 2};
  change.directories.emplace({directory_unassigned.value, directory_unassigned.value});
  test_->apply(change, 1);
  restart_after_kill();
  EXPECT_EQ(move("t", to_), ErrorCode::NONE);
  test_->pass(std::chrono::seconds(10));
  EXPECT_EQ(partition().directory(), from_);
  partition().log()->integrity().drop_if([](const log::DamagedRange& /*range*/) { return true; });
  wait_until_moved();
}

TEST_F(DirectoryMoves, are_refused_by_what_is_wrong) {
  begin();
  EXPECT_EQ(move("t", "/three"), ErrorCode::LOG_DIR_NOT_FOUND);
  EXPECT_EQ(move("unknown", to_), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
}

TEST_F(DirectoryMoves, a_recovery_point_that_the_old_directory_cannot_store_no_longer_holds_up_appends) {
  begin({{"flush.messages", "1"}});
  test_->pass(std::chrono::seconds(61));
  disk_->fail_when([file = from_ + "/recovery-point"](auto /*operation*/, const std::string& path) {
    return path.starts_with(file) ? std::optional(ENOSPC) : std::nullopt;
  });
  auto& partitions = test_->broker->partitions();
  ASSERT_TRUE(partition().log()->truncate_to(1));
  partitions.after_truncation(partition());
  Bytes batch = batch_of({"c"});
  const auto append = [&] {
    const auto appended = partitions.append(partition(), batch, {}, log::AppendOrigin::client);
    return appended ? ErrorCode::NONE : appended.error().code;
  };
  EXPECT_EQ(append(), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  test_->pass(std::chrono::seconds(1));
  EXPECT_EQ(append(), ErrorCode::KAFKA_STORAGE_ERROR);
  ASSERT_EQ(move("t", to_), ErrorCode::NONE);
  wait_until_moved();
  test_->pass(std::chrono::seconds(1));
  EXPECT_EQ(append(), ErrorCode::NONE);
}

}  // namespace directory_moves_test
}  // namespace castellan::broker
