// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// With several log directories, a read on the loop fails if the open of its file is late
// (system/io/write_behind_files.h). That is no failure of a replica or of a move.

#include <gtest/gtest.h>
#include <spdlog/sinks/ostream_sink.h>
#include <spdlog/spdlog.h>

#include "broker/testing/test_broker.h"
#include "broker/testing/test_requests.h"
#include "log/directory/meta_properties.h"
#include "log/segment.h"
#include "protocol/record/control.h"
#include "replica/manager/lifecycle/log_reopener.h"
#include "replica/manager/moves/directory_moves.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker {
namespace late_reads_test {

using Operation = io::MemoryFileSystem::Operation;
using Stage = store::DirectoryMoves::Move::Stage;
using Values = std::vector<std::string>;

std::shared_ptr<io::MemoryFileSystem> two_directories() {
  auto disk = std::make_shared<io::MemoryFileSystem>();
  TestBroker::must(disk->make_directories("/two"));
  TestBroker::must(log::write_meta_properties(
      *disk, "/two", {.version = 1, .cluster_id = "cluster", .node_id = 1, .directory_id = Uuid{2, 200}}, {}));
  return disk;
}

// The log has "a" in a sealed segment, a producer snapshot, and "b" and "c" in the active segment.
struct LateBroker : TestBroker {
  LateBroker() : TestBroker({{"log.dirs", "/one,/two"}}, two_directories()) {
    start();
    create_topic("t", 1);
    put("a", 0);
    must(partition().log()->roll(clock.wall()));
    put("b", 1);
    put("c", 2);
    target = partition().directory() == "/one" ? "/two" : "/one";
  }
  ~LateBroker() { files->fail_when(nullptr); }

  store::Partition& partition() { return *broker->partitions().find("t", 0).partition; }
  void put(std::string_view value, int32_t sequence, const std::string& topic = "t") {
    record::BatchBuilder builder({.producer_id = 7, .producer_epoch = 0, .base_sequence = sequence});
    builder.append(clock.wall().milliseconds, as_bytes("key"), as_bytes(value));
    EXPECT_EQ(error_of(call<wire::ProduceResponse>(broker::produce(topic, 0, builder.finish()), 9)), ErrorCode::NONE);
  }
  // The first `timely` reads of the loop in that directory succeed.
  void delay_reads(const std::string& directory, int timely) {
    files->fail_when([this, directory, timely](Operation operation, const std::string& path) mutable {
      const bool is_late =
          operation == Operation::read && !workers.working && path.starts_with(directory) && timely-- <= 0;
      was_late |= is_late;
      return is_late ? std::optional(EAGAIN) : std::nullopt;
    });
  }
  Result<void> truncate(int64_t offset) {
    partition().log()->set_high_watermark(offset);
    EXPECT_EQ(partition().log()->truncation_cost(offset), log::TruncationCost::low);
    return broker->partitions().reopener().truncate(partition(), offset);
  }
  void copy_until(Stage stage) {
    ASSERT_EQ(broker->moves().begin(partition(), target), ErrorCode::NONE);
    const auto move = broker->moves().all().at(partition().id());
    while (move->stage != stage || move->log->log_end_offset() < 3) {
      ASSERT_FALSE(loop.tasks.empty());
      const auto task = std::move(loop.tasks.front());
      loop.tasks.pop_front();
      task();
    }
  }
  void end_delay() {
    loop.run();
    files->fail_when(nullptr);
    pass(std::chrono::seconds(1));
  }
  // With the producer state from before the truncation, "d" would be a duplicate of "c".
  void expect_truncated() {
    put("b", 1);
    put("d", 2);
    put("e", 3);
    EXPECT_EQ(values_of(call<wire::FetchResponse>(fetch("t", 0, 1, 0), 12)), (Values{"b", "d", "e"}));
  }

  std::string target;
  bool was_late = false;
};

// Runs the scenario with the first read late, then with the second, until it has no further read.
void for_each_read(const std::function<void(LateBroker&, int)>& scenario) {
  for (int timely = 0; !testing::Test::HasFailure(); ++timely) {
    SCOPED_TRACE(timely);
    LateBroker test;
    scenario(test, timely);
    if (test.was_late) continue;
    EXPECT_GT(timely, 0);
    return;
  }
}

TEST(LateReads, the_first_append_after_a_truncation_waits_until_the_log_end_is_read) {
  LateBroker test;
  ASSERT_TRUE(test.partition().log()->segments().is_ready_for_append());
  ASSERT_TRUE(test.truncate(2));
  EXPECT_FALSE(test.partition().log()->segments().is_ready_for_append());
  test.expect_truncated();
}

TEST(LateReads, a_worker_completes_the_truncation_although_the_disk_stays_late) {
  for_each_read([](LateBroker& test, int timely) {
    test.delay_reads("/", timely);
    ASSERT_TRUE(test.truncate(2));
    EXPECT_NE(test.partition().replica().reopening_cause(), store::Replica::Cause::failure);
    test.loop.run();
    ASSERT_FALSE(test.partition().offline());
    EXPECT_EQ(test.partition().log()->log_end_offset(), 2);
    test.end_delay();
    test.expect_truncated();
  });
}

TEST(LateReads, a_log_that_the_worker_cannot_open_is_opened_later) {
  LateBroker test;
  test.delay_reads("/", 0);
  ASSERT_TRUE(test.truncate(2));
  test.files->fail_when([](Operation operation, const std::string& /*path*/) {
    return operation == Operation::list ? std::optional(EMFILE) : std::nullopt;
  });
  test.loop.run();
  EXPECT_TRUE(test.partition().offline());
  test.end_delay();
  ASSERT_FALSE(test.partition().offline());
  ASSERT_TRUE(test.truncate(2));  // A follower finds the divergence again.
  test.expect_truncated();
}

TEST(LateReads, the_worker_does_not_replace_a_missing_folder_by_an_empty_log) {
  LateBroker test;
  const std::string folder = test.partition().log()->folder().directory();
  test.delay_reads("/", 0);
  ASSERT_TRUE(test.truncate(2));
  ASSERT_TRUE(test.files->remove_all(folder));
  test.end_delay();
  EXPECT_TRUE(test.partition().offline());
}

TEST(LateReads, a_power_failure_after_the_next_roll_brings_no_truncated_record_back) {
  for (const int64_t offset : {1, 2}) {  // Offset 1 leaves an empty segment.
    for_each_read([offset](LateBroker& test, int timely) {
      ASSERT_TRUE(test.partition().log()->flush());
      test.delay_reads("/", timely);
      ASSERT_TRUE(test.truncate(offset));
      test.end_delay();
      log::Log& log = *test.partition().log();
      const std::string path = log.segments().active().path();
      const uint64_t size = log.segments().active().size();
      Bytes batch = batch_of({"d"});
      ASSERT_TRUE(log.append_as_leader(batch, 0, test.clock.wall()));
      const Bytes written = test.files->read_file(path).value();
      ASSERT_TRUE(log.roll(test.clock.wall()));
      test.files->crash();
      const Bytes kept = test.files->read_file(path).value();
      EXPECT_TRUE(kept.size() == size || kept == written);
    });
  }
}

TEST(LateReads, a_failed_sync_of_the_truncation_takes_the_directory_offline) {
  for_each_read([](LateBroker& test, int timely) {
    const std::string directory = test.partition().directory();
    test.delay_reads("/", timely);
    ASSERT_TRUE(test.truncate(2));
    if (!test.was_late) return;
    test.files->fail_when([has_failed = false](Operation operation, const std::string& path) mutable {
      const bool fails = operation == Operation::sync && path.ends_with(".log") && !std::exchange(has_failed, true);
      return fails ? std::optional(EIO) : std::nullopt;
    });
    test.loop.run();
    test.pass(std::chrono::seconds(61));
    EXPECT_FALSE(test.broker->partitions().directories().by_path(directory)->online());
  });
}

TEST(LateReads, a_move_ends_if_its_target_refuses_a_new_copy) {
  LateBroker test;
  test.copy_until(Stage::future);
  test.files->fail_when([&test](Operation /*operation*/, const std::string& path) {
    return !test.workers.working && path.starts_with(test.target) ? std::optional(EAGAIN) : std::nullopt;
  });
  ASSERT_TRUE(test.truncate(2));
  test.end_delay();
  EXPECT_FALSE(test.partition().replica().is_moving());
  EXPECT_NE(test.partition().directory(), test.target);
  test.expect_truncated();
}

TEST(LateReads, a_move_completes_after_a_late_truncation_of_either_log) {
  for (const Stage stage : {Stage::future, Stage::closed, Stage::renamed}) {
    for (const bool is_copy_late : {true, false}) {
      SCOPED_TRACE(fmt::format("stage {}, late copy: {}", std::to_underlying(stage), is_copy_late));
      for_each_read([&](LateBroker& test, int timely) {
        test.copy_until(stage);
        test.delay_reads(is_copy_late ? test.target : test.partition().directory(), timely);
        ASSERT_TRUE(test.truncate(2));
        test.end_delay();
        EXPECT_EQ(test.partition().directory(), test.target);
        test.expect_truncated();
      });
    }
  }
}

TEST(LateReads, a_move_waits_for_the_producer_snapshot_of_the_remote_prefix) {
  LateBroker test;
  log::Log& original = *test.partition().log();
  log::LogConfig config = original.config();
  config.is_tiered = true;
  original.set_config(config);
  ASSERT_TRUE(original.local().delete_below(1, test.clock.wall()));
  const Bytes snapshot = original.local().remote_prefix().value().value().producer_snapshot;
  test.delay_reads("/", 0);
  ASSERT_EQ(test.broker->moves().begin(test.partition(), test.target), ErrorCode::NONE);
  test.end_delay();
  ASSERT_EQ(test.partition().directory(), test.target);
  EXPECT_EQ(test.partition().log()->local().remote_prefix().value().value().producer_snapshot, snapshot);
}

// A move leaves the log with all its files closed. The maintenance then meets a late read of an index.
void expect_warning_and_retry(const config::ConfigMap& settings, std::string_view success) {
  LateBroker test;
  test.create_topic("old", 1, settings);
  store::Partition& partition = *test.broker->partitions().find("old", 0).partition;
  const WallTime now = test.clock.wall();
  record::BatchBuilder aborted({.producer_id = 9, .producer_epoch = 0, .base_sequence = 0, .transactional = true});
  aborted.append(now.milliseconds, as_bytes("key"), as_bytes("value"));
  for (Bytes batch : {aborted.finish(), record::end_transaction_batch(now.milliseconds, 9, 0, {false, 0})})
    ASSERT_TRUE(partition.log()->append_as_leader(batch, 0, now, log::AppendOrigin::coordinator));
  for (int i = 0; i < 200; ++i) test.put("value", i, "old");
  test.broker->moves().begin(partition, partition.directory() == "/one" ? "/two" : "/one");
  test.loop.run();
  std::ostringstream lines;
  const auto logger = spdlog::default_logger();
  spdlog::set_default_logger(
      std::make_shared<spdlog::logger>("test", std::make_shared<spdlog::sinks::ostream_sink_st>(lines)));
  test.files->fail_when([&test](Operation operation, const std::string& path) {
    const bool is_late = operation == Operation::read && !test.workers.working && path.ends_with("index");
    return is_late ? std::optional(EAGAIN) : std::nullopt;
  });
  test.pass(std::chrono::minutes(1));
  test.end_delay();
  test.pass(std::chrono::minutes(6));
  spdlog::set_default_logger(logger);
  EXPECT_TRUE(lines.str().contains("[warning] cannot read")) << lines.str();
  EXPECT_FALSE(lines.str().contains("[error]")) << lines.str();
  EXPECT_TRUE(lines.str().contains(success)) << lines.str();
}

TEST(LateReads, retention_warns_and_tries_again) {
  expect_warning_and_retry({{"retention.ms", "300"}}, "segments deleted");
}

TEST(LateReads, compaction_warns_and_tries_again) {
  expect_warning_and_retry({{"cleanup.policy", "compact"}, {"internal.segment.bytes", "5000"}}, "compacted old-0");
}

}  // namespace late_reads_test
}  // namespace castellan::broker
