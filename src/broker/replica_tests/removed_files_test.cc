// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// An operator removes or empties segment files while their brokers run.

#include <gtest/gtest.h>

#include "broker/testing/test_cluster.h"
#include "log/segment.h"
#include "replica/manager/lifecycle/log_reopener.h"

namespace castellan::broker {
namespace removed_files_test {

// Offsets 0 to 5, two in each segment.
struct Running : TestCluster {
  explicit Running(const std::vector<int32_t>& replicas) : TestCluster(static_cast<int>(replicas.size())) {
    enable_directory_assignment();
    create_topic("t", replicas, {{"internal.segment.bytes", "200"}});
    for (const std::string& value : sent) EXPECT_EQ(produce(1, "t", value), ErrorCode::NONE);
  }
  void lose(int32_t broker, int64_t base, bool is_emptied = false) {
    const std::string path = "/data/t-0/" + log::segment_file_name(base, log::log_suffix);
    partition(broker, "t").log()->let_go();
    io::FileSystem& files = disk(broker);
    TestBroker::must(is_emptied ? files.open(path, io::OpenMode::read_write).value()->truncate(0) : files.remove(path));
  }
  wire::FetchResponse consume(int64_t offset) {
    return call<wire::FetchResponse>(leader("t"), fetch("t", 0, offset), 12);
  }

  std::vector<std::string> sent{"0", "1", "2", "3", "4", "5"};
};

TEST(RemovedFiles, the_leader_gets_its_records_back_from_a_follower) {
  for (const bool is_emptied : {false, true}) {
    for (const int64_t base : {0, 2, 4}) {
      SCOPED_TRACE(fmt::format("{} {}", is_emptied, base));
      Running cluster({1, 2});
      cluster.lose(1, base, is_emptied);
      EXPECT_EQ(error_of(cluster.consume(base)), ErrorCode::KAFKA_STORAGE_ERROR);
      cluster.run_for(std::chrono::seconds(10));
      ASSERT_EQ(cluster.isr("t").size(), 2U);
      for (const int32_t broker : {1, 2}) EXPECT_EQ(cluster.values(broker, "t"), cluster.sent);
    }
  }
}

TEST(RemovedFiles, the_scrub_finds_the_loss_on_a_follower) {
  for (const bool is_emptied : {false, true}) {
    Running cluster({1, 2});
    cluster.lose(2, 2, is_emptied);
    cluster.run_for(std::chrono::seconds(30));
    EXPECT_EQ(cluster.values(2, "t"), cluster.sent);
  }
}

TEST(RemovedFiles, a_consumer_continues_behind_segments_that_all_replicas_have_lost) {
  Running cluster({1, 2, 3});
  for (const int32_t broker : {1, 2, 3}) {
    for (const int64_t base : {0, 2}) cluster.lose(broker, base);
  }
  // The last leader's high watermark waits for a second replica in the ISR.
  for (int i = 0; i < 100 && values_of(cluster.consume(0)).size() < 2; ++i)
    cluster.run_for(std::chrono::milliseconds(200));
  EXPECT_EQ(values_of(cluster.consume(0)), (std::vector<std::string>{"4", "5"}));
}

TEST(RemovedFiles, an_only_replica_does_not_use_the_offsets_again) {
  Running cluster({1});
  cluster.lose(1, 4);
  cluster.consume(4);
  EXPECT_EQ(cluster.produce(1, "t", "6"), ErrorCode::NONE);
  EXPECT_EQ(cluster.partition(1, "t").log()->log_end_offset(), 7);
}

TEST(RemovedFiles, a_leader_that_finds_its_end_lost_in_a_planned_reopening_resigns) {
  Running cluster({1, 2});
  cluster.lose(1, 4);
  cluster.at(1).partitions().reopener().rescan(cluster.partition(1, "t"));
  cluster.run_for(std::chrono::seconds(10));
  ASSERT_EQ(cluster.leader("t"), 2);
  for (const int32_t broker : {1, 2}) EXPECT_EQ(cluster.values(broker, "t"), cluster.sent);
}

TEST(RemovedFiles, an_electable_replica_resigns_if_a_full_disk_renames_a_segment_with_maybe_committed_records) {
  for (const bool is_in_isr : {true, false}) {
    SCOPED_TRACE(is_in_isr ? "ISR" : "ELR");
    Running cluster({1, 2, 3});
    ASSERT_EQ(cluster.produce(1, "t", "6"), ErrorCode::NONE);
    cluster.run_for(std::chrono::seconds(1));
    cluster.cut_off(2);
    ASSERT_EQ(cluster.produce(1, "t", "uncommitted", 1), ErrorCode::NONE);
    cluster.run_for(std::chrono::seconds(1));
    cluster.cut_off(1);
    io::MemoryFileSystem& disk = cluster.disk(3);
    if (!is_in_isr) cluster.elect("t", 1, {1}, {3});
    cluster.restart(3, [] {});
    cluster.run_for(std::chrono::milliseconds(100));
    store::Partition& replica = cluster.partition(3, "t");
    replica.step(store::FolderEvent::loss_found);
    ASSERT_EQ(replica.log()->maybe_committed_end(), 8);
    ASSERT_LE(replica.high_watermark(), 7);

    disk.fail_when([](auto operation, const std::string& path) {
      const bool is_copy = operation != io::MemoryFileSystem::Operation::rename && path.ends_with(".truncated");
      return is_copy ? std::optional(ENOSPC) : std::nullopt;
    });
    TestBroker::must(cluster.at(3).partitions().reopener().truncate(replica, 7));
    cluster.run_for(std::chrono::milliseconds(100));
    ASSERT_EQ(replica.log()->log_end_offset(), 6);
    EXPECT_TRUE(replica.replica().has_resigned());
  }
}

TEST(RemovedFiles, a_directory_without_its_meta_properties_goes_offline) {
  Running cluster({1});
  cluster.may_end = true;
  cluster.lose(1, 0);
  TestBroker::must(cluster.disk(1).remove("/data/meta.properties"));
  cluster.consume(0);
  EXPECT_TRUE(cluster.ended.contains(1));
}

}  // namespace removed_files_test
}  // namespace castellan::broker
