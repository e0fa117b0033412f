// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Orders of events that must leave no replica out of the ISR, and no task in a busy loop.

#include <gtest/gtest.h>

#include "broker/testing/test_cluster.h"
#include "log/damage_testing.h"
#include "protocol/wire/messages/delete_records_request.h"
#include "protocol/wire/messages/delete_records_response.h"

namespace castellan::broker {
namespace stuck_replica_test {

using std::chrono::seconds;

TEST(StuckReplica, a_damaged_follower_that_restarts_its_log_at_the_leaders_start_joins_the_isr) {
  TestCluster cluster(2, {{"replica.lag.time.max.ms", "2000"}});
  cluster.enable_directory_assignment();
  cluster.create_topic("t", {1, 2});
  for (const char* value : {"a", "b"}) ASSERT_EQ(cluster.produce(1, "t", value), ErrorCode::NONE);
  cluster.cut_off(2);
  log::flip_bits(cluster.disk(2), "/data/t-0/00000000000000000000.log", batch_of({"a"}).size() - 1, 1);
  ASSERT_EQ(cluster.produce(1, "t", "c", 1), ErrorCode::NONE);
  cluster.run_for(seconds(18));
  ASSERT_TRUE(cluster.partition(2, "t").replica().has_resigned());
  wire::DeleteRecordsRequest deletion{.timeout_ms = 100};
  deletion.topics.push_back({.name = "t", .partitions = {{.partition_index = 0, .offset = 3}}});
  cluster.call<wire::DeleteRecordsResponse>(1, deletion, 2);
  cluster.reconnect(2);
  cluster.run_for(seconds(20));
  EXPECT_EQ(cluster.partition(2, "t").log()->log_start_offset(), 3);
  EXPECT_EQ(cluster.isr("t").size(), 2U);
}

TEST(StuckReplica, a_full_disk_does_not_end_the_backoff_of_a_removal_that_has_failed) {
  TestBroker test;
  test.start();
  TestBroker::must(test.files->replace_file("/data/old", Bytes{1}));
  int attempts = 0;
  test.files->fail_when([&](auto operation, const std::string& path) {
    const bool removes = operation == io::MemoryFileSystem::Operation::remove && path == "/data/old";
    attempts += removes ? 1 : 0;
    return removes && attempts == 1 ? std::optional(ENOSPC) : std::nullopt;
  });
  auto& remover = test.broker->partitions().logs().file_remover();
  remover.remove_later("/data", {"/data/old"}, {});
  test.loop.run();
  remover.remove_now("/data");
  EXPECT_EQ(attempts, 1);
  test.pass(seconds(1));
  EXPECT_FALSE(test.files->exists("/data/old"));
}

TEST(StuckReplica, a_folder_is_removed_although_a_failing_flush_adds_a_file_meanwhile) {
  for (const int failures : {1, 100}) {
    TestBroker test;
    test.start();
    TestBroker::must(test.files->make_directories("/data/old"));
    int attempts = 0;
    test.files->fail_when([&](auto operation, const std::string& path) {
      const bool removes = operation == io::MemoryFileSystem::Operation::remove && path == "/data/old";
      return removes && ++attempts <= failures ? std::optional(ENOTEMPTY) : std::nullopt;
    });
    test.broker->partitions().logs().file_remover().remove_later("/data", {"/data/old"}, {});
    test.pass(seconds(3));
    test.files->fail_when(nullptr);
    EXPECT_EQ(test.files->exists("/data/old"), failures > 1);
    EXPECT_EQ(attempts, 2) << "A lasting error must cause no loop.";
  }
}

TEST(StuckReplica, a_start_removes_the_folder_of_a_move_that_has_only_the_mark_of_a_failed_sync) {
  TestCluster cluster(1);
  cluster.create_topic("t", {1});
  const std::string folder = "/data/t-0.0123456789abcdef0123456789abcdef-future";
  cluster.restart(1, [&] {
    ASSERT_TRUE(cluster.disk(1).make_directories(folder));
    ASSERT_TRUE(cluster.disk(1).open(io::join(folder, log::failed_sync_mark), io::OpenMode::create));
  });
  cluster.run_for(seconds(5));
  EXPECT_FALSE(cluster.disk(1).exists(folder));
}

}  // namespace stuck_replica_test
}  // namespace castellan::broker
