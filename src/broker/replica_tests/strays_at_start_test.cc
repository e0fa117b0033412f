// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Whether a start takes a stray back when the metadata has its topic again.

#include "broker/testing/test_stray_removal.h"

namespace castellan::broker {
namespace strays_test {

// The broker has started once with metadata that lacks t-0, so its folder is a stray.
class ReturningStrays : public Strays {
 protected:
  ReturningStrays() {
    start();
    const auto entries = disk_->list("/data").value();
    for (const auto& entry : entries) {
      // Each start of the test's broker draws the same names.
      if (entry.name.ends_with("-stray")) TestBroker::must(disk_->rename("/data/" + entry.name, stray_));
    }
  }

  const store::Partition& start_with(wire::PartitionRecord partition) {
    start([&] {
      test_->apply(wire::TopicRecord{.name = "t", .topic_id = topic_}, 0);
      test_->apply(std::move(partition), 0);
    });
    return *test_->broker->partitions().hosted({TopicId{topic_}, 0});
  }
  void copy_stray(const std::string& to) {
    TestBroker::must(disk_->make_directories(to));
    for (const std::string_view name : {"partition.metadata", "00000000000000000000.log"})
      TestBroker::must(disk_->replace_file(io::join(to, name), disk_->read_file(io::join(stray_, name)).value()));
  }
  static int64_t end_of(const store::Partition& partition) {
    return partition.offline() ? -1 : partition.log()->log_end_offset();
  }

  const std::string stray_ = "/data/t-0.abcd-stray";
};

TEST_F(ReturningStrays, the_only_replica_takes_its_folder_back) {
  EXPECT_EQ(end_of(start_with(partition_on(1))), 1);
  EXPECT_EQ(strays(), 0U);
  EXPECT_FALSE(disk_->exists("/data/t-0/castellan.kept"));
  test_->produce("t", 2);
  EXPECT_EQ(end_of(start_with(partition_on(1))), 2);
}

TEST_F(ReturningStrays, one_replaces_a_folder_that_never_had_records) {
  copy_stray("/data/t-0");
  TestBroker::must(disk_->replace_file("/data/t-0/00000000000000000000.log", {}));
  EXPECT_EQ(end_of(start_with(partition_on(1))), 1);
  EXPECT_FALSE(disk_->exists(stray_));
}

TEST_F(ReturningStrays, one_does_not_replace_a_folder_with_records) {
  copy_stray("/data/t-0");
  EXPECT_EQ(end_of(start_with(partition_on(1))), 1);
  EXPECT_TRUE(disk_->exists(stray_));
}

TEST_F(ReturningStrays, one_stays_while_another_replica_has_the_records) {
  auto partition = partition_on(2);
  partition.replicas = {1, 2};
  EXPECT_EQ(end_of(start_with(partition)), 0);
  EXPECT_TRUE(disk_->exists(stray_));
}

TEST_F(ReturningStrays, one_of_a_replicated_partition_does_not_count_as_complete) {
  auto partition = partition_on(1);
  partition.replicas = {1, 2};
  partition.leader = -1;
  const store::Partition& replica = start_with(partition);
  EXPECT_EQ(end_of(replica), 1);
  EXPECT_TRUE(replica.replica().has_lost_records());
  EXPECT_FALSE(test_->ready) << "the broker registers again, as after a crash";
}

TEST_F(ReturningStrays, one_that_is_superseded_gives_way_to_another) {
  copy_stray("/data/t-0.1234-stray");
  TestBroker::must(disk_->replace_file("/data/t-0.1234-stray/castellan.superseded", {}));
  EXPECT_EQ(end_of(start_with(partition_on(1))), 1);
  EXPECT_FALSE(disk_->exists(stray_));
}

TEST_F(ReturningStrays, one_that_may_be_older_than_a_lost_folder_stays_out_of_a_comparison) {
  const std::string journal = fmt::format("+ {} 0\n", topic_);
  TestBroker::must(disk_->replace_file("/data/.castellan_partitions", as_bytes(journal)));
  auto partition = partition_on(1);
  partition.replicas = {1, 2};
  partition.leader = -1;
  EXPECT_EQ(start_with(partition).replica().folder(), store::Replica::Folder::lost);
  EXPECT_TRUE(disk_->is_directory(stray_));
}

TEST_F(ReturningStrays, two_keep_the_replica_offline_until_one_is_moved_away) {
  copy_stray("/data/t-0.1234-stray");
  const std::string reason = start_with(partition_on(1)).offline_reason();
  EXPECT_TRUE(reason.contains(stray_) && reason.contains("/data/t-0.1234-stray")) << reason;
  TestBroker::must(disk_->rename(stray_, "/elsewhere"));
  EXPECT_EQ(end_of(start_with(partition_on(1))), 1);
}

TEST_F(ReturningStrays, one_that_may_be_older_than_a_lost_folder_is_only_named) {
  const std::string journal = fmt::format("+ {} 0\n", topic_);
  TestBroker::must(disk_->replace_file("/data/.castellan_partitions", as_bytes(journal)));
  const std::string reason = start_with(partition_on(1)).offline_reason();
  EXPECT_TRUE(reason.contains("mv -T " + stray_ + " /data/t-0")) << reason;
  TestBroker::must(disk_->rename(stray_, "/data/t-0"));
  EXPECT_EQ(end_of(start_with(partition_on(1))), 1);
}

TEST_F(ReturningStrays, a_failed_rename_keeps_the_replica_offline) {
  disk_->fail_when([this](io::MemoryFileSystem::Operation operation, const std::string& path) {
    const bool fails = operation == io::MemoryFileSystem::Operation::rename && (path == stray_ || path == "/data/t-0");
    return fails ? std::optional(EACCES) : std::nullopt;
  });
  const std::string reason = start_with(partition_on(1)).offline_reason();
  EXPECT_TRUE(reason.contains(stray_ + " has its records, but cannot be taken back")) << reason;
  disk_->fail_when(nullptr);
  EXPECT_EQ(end_of(start_with(partition_on(1))), 1);
}

}  // namespace strays_test
}  // namespace castellan::broker
