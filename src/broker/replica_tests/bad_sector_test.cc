// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Read errors that no request sees: those of the scrub, and those of a response that is being sent.

#include <gtest/gtest.h>

#include "broker/testing/test_cluster.h"
#include "log/segment.h"
#include "replica/manager/recovery/failed_sends.h"
#include "system/io/send_watch.h"

namespace castellan::broker {
namespace bad_sector_test {

// The log has offsets 0 to 5, two in each segment. The broker ends when its only directory fails.
struct OneDisk : TestCluster {
  OneDisk() : TestCluster(1) {
    may_end = true;
    create_topic("t", {1}, {{"internal.segment.bytes", "200"}});
    for (int i = 0; i < 6; ++i) EXPECT_EQ(produce(1, "t", "v"), ErrorCode::NONE);
  }
  void fail_reads(int error) {
    disk(1).fail_when([error, bad = path](auto operation, const std::string& used) {
      return operation == io::MemoryFileSystem::Operation::read && used == bad ? std::optional(error) : std::nullopt;
    });
  }
  void fail_send() {
    auto records = wire::Records::of_file({.length = 100});
    store::watch_sends(at(1).context(), at(1).partitions(), partition(1, "t"), 2, records);
    io::SendWatch::report_failure(records.slices.front().owner);
  }
  bool fails_within(int seconds) {
    run_for(std::chrono::seconds(seconds));
    return ended.contains(1);
  }

  std::string path = "/data/t-0/" + log::segment_file_name(2, log::log_suffix);
};

struct TwoDisks : TestCluster {
  explicit TwoDisks(const char* min_insync_replicas = "1") : TestCluster(2) {
    set_metadata_version(27);
    create_topic("t", {1, 2}, {{"internal.segment.bytes", "200"}, {"min.insync.replicas", min_insync_replicas}});
    for (int i = 0; i < 6; ++i) EXPECT_EQ(produce(1, "t", "v"), ErrorCode::NONE);
    run_for(std::chrono::seconds(1));
  }
  // The scrub has made a pass when this returns. An error of 0 ends the failures.
  void fail_reads(int node, int error) {
    disk(node).fail_when([error](auto operation, const std::string& path) {
      const bool fails = error && operation == io::MemoryFileSystem::Operation::read &&
                         path.ends_with(log::segment_file_name(2, log::log_suffix));
      return fails ? std::optional(error) : std::nullopt;
    });
    run_for(std::chrono::seconds(30));
  }
  bool has_resigned(int node) { return partition(node, "t").replica().has_resigned(); }
};

TEST(BadSector, an_unreadable_replica_resigns_except_in_a_shortage) {
  for (const int error : {EIO, EMFILE, EAGAIN}) {
    TwoDisks cluster;
    cluster.fail_reads(1, error);
    EXPECT_FALSE(cluster.partition(1, "t").offline());
    EXPECT_EQ(cluster.has_resigned(1), error == EIO) << error;
    EXPECT_EQ(cluster.leader("t"), error == EIO ? 2 : 1);
  }
}

TEST(BadSector, it_stays_if_the_minimum_isr_needs_it) {
  TwoDisks cluster("2");
  cluster.fail_reads(1, EIO);
  EXPECT_FALSE(cluster.has_resigned(1));
  EXPECT_EQ(cluster.produce(1, "t", "v"), ErrorCode::NONE);
}

TEST(BadSector, it_does_not_leave_its_partition_to_a_silent_peer) {
  for (const int node : {1, 2}) {
    TwoDisks cluster;
    cluster.cut_off(3 - node);
    cluster.run_for(std::chrono::seconds(1));
    cluster.fail_reads(node, EIO);
    ASSERT_EQ(cluster.isr("t").size(), 2u) << node;
    EXPECT_FALSE(cluster.has_resigned(node));
    cluster.reconnect(3 - node);
    cluster.run_for(std::chrono::minutes(6));
    EXPECT_TRUE(cluster.has_resigned(node));
  }
}

TEST(BadSector, it_keeps_leading_if_elections_may_be_unclean) {
  TwoDisks cluster;
  cluster.set_config("t", "unclean.leader.election.enable", "true");
  cluster.fail_reads(1, EIO);
  EXPECT_EQ(cluster.leader("t"), 1);
}

TEST(BadSector, it_keeps_fetching_and_rejoins_when_the_minimum_isr_needs_it) {
  TwoDisks cluster;
  cluster.fail_reads(2, EIO);
  ASSERT_TRUE(cluster.has_resigned(2));
  ASSERT_EQ(cluster.produce(1, "t", "v"), ErrorCode::NONE);
  cluster.run_for(std::chrono::seconds(1));
  EXPECT_EQ(cluster.partition(2, "t").log()->log_end_offset(), 7);
  cluster.set_config("t", "min.insync.replicas", "2");
  cluster.run_for(std::chrono::seconds(30));
  EXPECT_EQ(cluster.partition(1, "t").metadata().isr().size(), 2u);
}

TEST(BadSector, it_rejoins_when_the_segment_is_readable_again_or_deleted) {
  for (const bool is_deleted : {false, true}) {
    TwoDisks cluster;
    cluster.fail_reads(2, EIO);
    ASSERT_TRUE(cluster.has_resigned(2));
    ASSERT_TRUE(cluster.partition(1, "t").log()->advance_log_start(is_deleted ? 4 : 0));
    ASSERT_EQ(cluster.produce(1, "t", "v"), ErrorCode::NONE);
    cluster.fail_reads(2, is_deleted ? EIO : 0);
    cluster.run_for(std::chrono::minutes(6));
    EXPECT_EQ(cluster.partition(1, "t").metadata().isr().size(), 2u) << is_deleted;
  }
}

TEST(BadSector, one_of_two_unreadable_replicas_leads) {
  TwoDisks cluster;
  cluster.fail_reads(1, EIO);
  cluster.fail_reads(2, EIO);
  EXPECT_EQ(cluster.produce(2, "t", "v"), ErrorCode::NONE);
}

TEST(BadSector, a_failed_send_fails_the_directory_except_in_a_shortage) {
  for (const int error : {EIO, EMFILE, EAGAIN}) {
    OneDisk cluster;
    cluster.fail_reads(error);
    cluster.fail_send();
    EXPECT_EQ(cluster.fails_within(1), error == EIO) << error;
  }
}

TEST(BadSector, a_failed_send_of_an_intact_shortened_or_removed_file_fails_no_directory) {
  OneDisk cluster;
  cluster.fail_send();
  ASSERT_FALSE(cluster.fails_within(1));
  TestBroker::must(cluster.disk(1).open(cluster.path, io::OpenMode::read_write).value()->truncate(0));
  cluster.fail_send();
  ASSERT_FALSE(cluster.fails_within(1));
  TestBroker::must(cluster.disk(1).remove(cluster.path));
  cluster.fail_send();
  ASSERT_FALSE(cluster.fails_within(1));
  cluster.fail_reads(EIO);  // The log has given the segment up by now.
  cluster.fail_send();
  EXPECT_FALSE(cluster.fails_within(1));
}

}  // namespace bad_sector_test
}  // namespace castellan::broker
