// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// With several log directories, a read on the loop fails if the open of its file is late
// (system/io/write_behind_files.h). That is no failure of a replica or of a move.

#include <gtest/gtest.h>

#include "broker/testing/test_broker.h"
#include "broker/testing/test_requests.h"
#include "log/directory/meta_properties.h"
#include "replica/manager/directories/directory_moves.h"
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
  void put(std::string_view value, int32_t sequence) {
    record::BatchBuilder builder({.producer_id = 7, .producer_epoch = 0, .base_sequence = sequence});
    builder.append(clock.wall().milliseconds, as_bytes("key"), as_bytes(value));
    EXPECT_EQ(error_of(call<wire::ProduceResponse>(broker::produce("t", 0, builder.finish()), 9)), ErrorCode::NONE);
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
  Result<void> truncate_last_record() {
    partition().log()->set_high_watermark(2);
    EXPECT_EQ(partition().log()->truncation_cost(2), log::TruncationCost::low);
    return broker->partitions().truncate(partition(), 2);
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
    EXPECT_GT(timely, 1);
    return;
  }
}

TEST(LateReads, a_worker_completes_the_truncation_although_the_disk_stays_late) {
  for_each_read([](LateBroker& test, int timely) {
    test.delay_reads("/", timely);
    ASSERT_TRUE(test.truncate_last_record());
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
  ASSERT_TRUE(test.truncate_last_record());
  test.files->fail_when([](Operation operation, const std::string& /*path*/) {
    return operation == Operation::list ? std::optional(EMFILE) : std::nullopt;
  });
  test.loop.run();
  EXPECT_TRUE(test.partition().offline());
  test.end_delay();
  ASSERT_FALSE(test.partition().offline());
  ASSERT_TRUE(test.truncate_last_record());  // A follower finds the divergence again.
  test.expect_truncated();
}

TEST(LateReads, a_move_completes_after_a_late_truncation_of_either_log) {
  for (const Stage stage : {Stage::future, Stage::closed, Stage::renamed}) {
    for (const bool is_copy_late : {true, false}) {
      SCOPED_TRACE(fmt::format("stage {}, late copy: {}", std::to_underlying(stage), is_copy_late));
      for_each_read([&](LateBroker& test, int timely) {
        test.copy_until(stage);
        test.delay_reads(is_copy_late ? test.target : test.partition().directory(), timely);
        ASSERT_TRUE(test.truncate_last_record());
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

}  // namespace late_reads_test
}  // namespace castellan::broker
