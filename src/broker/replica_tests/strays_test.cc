// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What becomes of a folder whose replica the metadata no longer gives to this broker.

#include "broker/testing/test_stray_removal.h"

namespace castellan::broker {
namespace strays_test {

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

// After a restore of the metadata, that record can be older than the folder.
TEST_F(Strays, that_of_a_replica_that_was_reassigned_is_kept) {
  log(partition_on(1));
  log_reassignment_to(2);
  start_with_partition_on_broker_2();
  EXPECT_TRUE(is_kept_after_the_delay());
}

TEST_F(Strays, one_that_was_kept_is_removed_when_its_topic_is_deleted) {
  log(wire::RemoveTopicRecord{.topic_id = topic_});
  TestBroker::must(disk_->replace_file("/data/t-0/castellan.kept", {}));
  start_with_partition_on_broker_2();
  EXPECT_TRUE(is_kept_after_the_delay());
  test_->delete_topic(TopicId{topic_});
  EXPECT_FALSE(is_kept_after_the_delay());
}

TEST_F(Strays, a_running_broker_keeps_a_replica_that_one_record_overrules_and_reassigns) {
  start([this] {
    test_->apply(wire::TopicRecord{.name = "t", .topic_id = topic_}, 0);
    test_->apply(partition_on(1), 0);
  });
  test_->apply(wire::PartitionChangeRecord{.partition_id = 0,
                                           .topic_id = topic_,
                                           .isr = std::vector{2},
                                           .leader = 2,
                                           .replicas = std::vector{2},
                                           .leader_recovery_state = 1},
               0);
  test_->publish();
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

}  // namespace strays_test
}  // namespace castellan::broker
