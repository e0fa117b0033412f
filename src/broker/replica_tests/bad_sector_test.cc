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

TEST(BadSector, the_scrub_takes_a_replica_offline_if_its_partition_can_spare_it) {
  for (const int error : {EIO, EMFILE, EAGAIN}) {
    TestCluster cluster(2);
    cluster.set_metadata_version(27);
    cluster.create_topic("spare", {1, 2});
    cluster.create_topic("only", {1});
    cluster.create_topic("needed", {1, 2}, {{"min.insync.replicas", "2"}});
    for (const char* topic : {"spare", "only", "needed"}) ASSERT_EQ(cluster.produce(1, topic, "v"), ErrorCode::NONE);
    cluster.run_for(std::chrono::seconds(1));
    cluster.disk(1).fail_when([error](auto operation, const std::string& path) {
      const bool fails = operation == io::MemoryFileSystem::Operation::read && path.ends_with(".log");
      return fails ? std::optional(error) : std::nullopt;
    });
    cluster.run_for(std::chrono::seconds(30));
    EXPECT_EQ(cluster.partition(1, "spare").offline(), error == EIO) << error;
    EXPECT_EQ(cluster.leader("spare"), error == EIO ? 2 : 1);
    EXPECT_FALSE(cluster.partition(1, "only").offline() || cluster.partition(1, "needed").offline());
  }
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
