// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What becomes of a folder whose replica the metadata no longer gives to this broker.

#include <gtest/gtest.h>

#include "broker/testing/test_broker.h"
#include "metadata/image/metadata_record.h"
#include "protocol/record/builder.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker {
namespace strays_test {

using std::chrono::seconds;

// The broker has had t-0, and is down.
class Strays : public testing::Test {
 protected:
  Strays() {
    TestBroker before({}, disk_);
    before.start();
    topic_ = before.create_topic("t", 1).value;
    before.produce("t", 1);
    TestBroker::must(disk_->make_directories("/data/__cluster_metadata-0"));
  }

  template <class Message>
  void log(Message message) {
    record::BatchBuilder builder({.base_offset = next_offset_++});
    builder.append(0, std::nullopt, image::encode_metadata_record({.version = 0, .message = std::move(message)}));
    const Bytes batch = builder.finish();
    metadata_log_.insert(metadata_log_.end(), batch.begin(), batch.end());
  }
  wire::PartitionRecord partition_on(int32_t broker) const {
    return {.partition_id = 0,
            .topic_id = topic_,
            .replicas = {broker},
            .isr = {broker},
            .leader = broker,
            .leader_epoch = 0,
            .partition_epoch = 0};
  }
  void log_reassignment_to(int32_t broker) {
    log(wire::PartitionChangeRecord{.partition_id = 0, .topic_id = topic_, .replicas = std::vector{broker}});
  }

  // The records up to offset 10 are committed.
  void start(const std::function<void()>& fill_image = [] {}) {
    TestBroker::must(disk_->replace_file("/data/__cluster_metadata-0/00000000000000000000.log", metadata_log_));
    test_.emplace(config::ConfigMap{}, disk_);
    test_->image.last_offset = Offset{10};
    fill_image();
    test_->start();
  }
  void start_with_partition_on_broker_2() {
    start([this] {
      test_->apply(wire::TopicRecord{.name = "t", .topic_id = topic_}, 0);
      test_->apply(partition_on(2), 0);
    });
  }
  size_t strays() { return test_->broker->partitions().logs().strays().count(); }
  bool is_kept_after_the_delay() {
    EXPECT_EQ(strays(), 1U);
    test_->pass(seconds(59));
    EXPECT_EQ(strays(), 1U);
    test_->pass(seconds(2));
    const auto entries = *disk_->list("/data");
    EXPECT_EQ(std::ranges::count_if(entries, [](const auto& entry) { return entry.name.starts_with("t-0."); }),
              strays());
    return strays() == 1;
  }

  std::shared_ptr<io::MemoryFileSystem> disk_ = std::make_shared<io::MemoryFileSystem>();
  Uuid topic_;
  Bytes metadata_log_;
  int64_t next_offset_ = 0;
  std::optional<TestBroker> test_;
};

TEST_F(Strays, that_of_a_deleted_topic_is_removed_also_after_another_restart) {
  log(wire::RemoveTopicRecord{.topic_id = topic_});
  start();
  start();
  EXPECT_FALSE(is_kept_after_the_delay());
}

TEST_F(Strays, that_of_a_topic_whose_name_is_used_again_is_removed) {
  log(wire::RemoveTopicRecord{.topic_id = topic_});
  topic_ = Uuid{7, 7};
  start([this] {
    test_->apply(wire::TopicRecord{.name = "t", .topic_id = topic_}, 0);
    test_->apply(partition_on(1), 0);
  });
  EXPECT_FALSE(is_kept_after_the_delay());
  test_->produce("t", 1);
}

TEST_F(Strays, that_of_a_replica_that_was_reassigned_is_removed) {
  log(partition_on(1));
  log_reassignment_to(2);
  start_with_partition_on_broker_2();
  EXPECT_FALSE(is_kept_after_the_delay());
}

TEST_F(Strays, that_of_a_replica_that_was_reassigned_delays_no_election_if_the_replica_returns) {
  log(partition_on(1));
  log_reassignment_to(2);
  start_with_partition_on_broker_2();
  test_->apply(wire::PartitionChangeRecord{.partition_id = 0, .topic_id = topic_, .replicas = {{2, 1}}}, 0);
  test_->publish();
  auto& partitions = test_->broker->partitions();
  EXPECT_EQ(strays(), 1U);
  EXPECT_FALSE(partitions.logs().has_unreplaced_stray(*partitions.hosted({TopicId{topic_}, 0})));
}

TEST_F(Strays, one_that_was_kept_outlasts_the_removal_of_a_later_replica) {
  log(partition_on(2));
  start_with_partition_on_broker_2();
  log_reassignment_to(1);
  log_reassignment_to(2);
  start_with_partition_on_broker_2();
  EXPECT_TRUE(is_kept_after_the_delay());
}

TEST_F(Strays, one_that_was_reassigned_after_an_unclean_election_is_kept) {
  log(partition_on(1));
  log(wire::PartitionChangeRecord{.partition_id = 0, .topic_id = topic_, .leader = 2, .leader_recovery_state = 1});
  log_reassignment_to(2);
  start_with_partition_on_broker_2();
  EXPECT_TRUE(is_kept_after_the_delay());
}

TEST_F(Strays, a_running_broker_keeps_a_replica_that_one_image_overrules_and_reassigns) {
  const wire::PartitionChangeRecord election{
      .partition_id = 0, .topic_id = topic_, .isr = std::vector{2}, .leader = 2, .leader_recovery_state = 1};
  const wire::PartitionChangeRecord removal{
      .partition_id = 0, .topic_id = topic_, .leader = 2, .replicas = std::vector{2}};
  log(partition_on(1));
  log(election);
  log(removal);
  start([this] {
    test_->apply(wire::TopicRecord{.name = "t", .topic_id = topic_}, 0);
    test_->apply(partition_on(1), 0);
  });
  test_->apply(election, 0);
  test_->apply(removal, 0);
  test_->publish();
  EXPECT_TRUE(is_kept_after_the_delay());
}

TEST_F(Strays, one_is_kept_if_its_partition_loses_its_leader_before_the_removal) {
  log(partition_on(1));
  log_reassignment_to(2);
  start_with_partition_on_broker_2();
  test_->apply(wire::PartitionChangeRecord{.partition_id = 0, .topic_id = topic_, .leader = -1}, 0);
  test_->publish();
  EXPECT_TRUE(is_kept_after_the_delay());
}

TEST_F(Strays, one_is_removed_at_once_from_a_full_disk) {
  log(wire::RemoveTopicRecord{.topic_id = topic_});
  start();
  test_->delete_topic(test_->create_topic("with-the-same-id", 1));
  test_->create_topic("u", 1);
  disk_->set_capacity(1);
  test_->create_topic("v", 1);
  EXPECT_EQ(strays(), 0U);
}

TEST_F(Strays, one_that_the_metadata_has_forgotten_is_kept) {
  log(wire::RemoveTopicRecord{.topic_id = Uuid{7, 7}});
  start();
  EXPECT_TRUE(is_kept_after_the_delay());
}

TEST_F(Strays, one_whose_assignment_to_this_broker_was_lost_is_kept) {
  log(partition_on(3));
  log_reassignment_to(2);
  start_with_partition_on_broker_2();
  EXPECT_TRUE(is_kept_after_the_delay());
}

TEST_F(Strays, one_whose_deletion_is_not_committed_is_kept) {
  next_offset_ = 100;
  log(wire::RemoveTopicRecord{.topic_id = topic_});
  start();
  EXPECT_TRUE(is_kept_after_the_delay());
}

TEST_F(Strays, one_is_kept_if_the_metadata_log_is_damaged) {
  log(wire::RemoveTopicRecord{.topic_id = topic_});
  log(wire::RemoveTopicRecord{.topic_id = Uuid{7, 7}});
  metadata_log_.back() ^= 1;
  start();
  EXPECT_TRUE(is_kept_after_the_delay());
}

TEST_F(Strays, one_without_a_topic_id_is_kept) {
  log(wire::RemoveTopicRecord{.topic_id = topic_});
  TestBroker::must(disk_->remove("/data/t-0/partition.metadata"));
  start();
  EXPECT_TRUE(is_kept_after_the_delay());
}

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
