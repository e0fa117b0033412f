// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What becomes of a folder that `drop-metadata --replace-replicas` has marked.

#include "broker/testing/test_strays.h"

namespace castellan::broker {
namespace lost_history_test {

using stray_tests::is_stray;
using stray_tests::no_leader;

class LostHistory : public stray_tests::StrayFixture {
 protected:
  LostHistory() { TestBroker::must(disk_->replace_file(mark_, {})); }
};

TEST_F(LostHistory, a_start_beside_another_leader_sets_the_folder_aside) {
  start_with_leader(2, {2});
  expect_replaced();
}

TEST_F(LostHistory, the_election_of_another_replica_sets_the_folder_aside) {
  start_with_leader(no_leader, {});
  EXPECT_EQ(log_end(), 1);
  EXPECT_TRUE(replica().has_lost_history());
  elect(2);
  expect_replaced();
}

TEST_F(LostHistory, the_folder_returns_if_that_leader_ends_before_it_has_sent_records) {
  start_with_leader(2, {2});
  lose_leader();
  EXPECT_EQ(log_end(), 1);
  EXPECT_TRUE(replica().has_lost_history());
  elect(1);
  EXPECT_EQ(log_end(), 1);
}

TEST_F(LostHistory, the_folder_returns_also_beside_a_superseded_stray) {
  add_older_stray();
  TestBroker::must(disk_->replace_file(io::join(older_stray_, "castellan.superseded"), {}));
  start_with_leader(2, {2});
  lose_leader();
  EXPECT_EQ(log_end(), 1);
  EXPECT_TRUE(disk_->exists(older_stray_));
}

TEST_F(LostHistory, the_folder_returns_also_after_a_restart_beside_that_leader) {
  start_with_leader(2, {2});
  restart_with_leader(2, {2});
  lose_leader();
  EXPECT_EQ(log_end(), 1);
}

TEST_F(LostHistory, the_folder_returns_also_if_that_leader_ends_while_the_broker_is_down) {
  start_with_leader(2, {2});
  restart_with_leader(no_leader, {});
  EXPECT_EQ(log_end(), 1);
  EXPECT_TRUE(replica().has_lost_history());
}

TEST_F(LostHistory, the_folder_returns_also_if_the_restored_isr_has_had_the_replica) {
  start_with_leader(2, {1, 2});
  restart_with_leader(no_leader, {});
  EXPECT_EQ(log_end(), 1);
}

TEST_F(LostHistory, a_new_replica_beside_two_strays_is_offline_until_another_broker_leads) {
  add_older_stray();
  test_.emplace(config::ConfigMap{}, disk_);
  test_->apply(wire::TopicRecord{.name = "t", .topic_id = topic_}, 0);
  test_->apply(
      wire::PartitionRecord{.partition_id = 0, .topic_id = topic_, .replicas = {2}, .isr = {2}, .leader = no_leader},
      0);
  test_->start();
  test_->apply(
      wire::PartitionChangeRecord{
          .partition_id = 0, .topic_id = topic_, .replicas = {{1, 2}}, .adding_replicas = {{1}}},
      0);
  test_->publish();
  EXPECT_EQ(log_end(), -1) << "an empty log could be elected, although one stray may have the latest records";
  elect(2);
  EXPECT_EQ(log_end(), 0);
}

TEST_F(LostHistory, a_start_beside_two_strays_keeps_the_replica_offline_until_another_broker_leads) {
  add_older_stray();
  TestBroker::must(disk_->rename("/data/t-0", "/data/t-0.fedcba9876543210fedcba9876543210-stray"));
  start_with_leader(no_leader, {});
  EXPECT_EQ(log_end(), -1);
  elect(2);
  EXPECT_EQ(log_end(), 0);
  EXPECT_EQ(std::ranges::count_if(disk_->list("/data").value(), is_stray), 2);
}

TEST_F(LostHistory, the_folder_does_not_return_beside_a_stray_that_it_has_not_superseded) {
  add_older_stray();
  start_with_leader(2, {2});
  lose_leader();
  EXPECT_EQ(log_end(), -1) << "the folder may be a partial copy";
  EXPECT_TRUE(reports_stray());
}

TEST_F(LostHistory, the_stray_is_still_reported_if_it_could_not_be_marked) {
  fail_operation(io::MemoryFileSystem::Operation::open, "castellan.superseded");
  start_with_leader(2, {2});
  test_->apply(wire::PartitionChangeRecord{.partition_id = 0, .topic_id = topic_, .isr = {{1, 2}}}, 0);
  test_->publish();
  elect(2);
  EXPECT_TRUE(reports_stray());
}

TEST_F(LostHistory, a_folder_that_cannot_be_set_aside_keeps_its_records_and_does_not_follow) {
  fail_operation(io::MemoryFileSystem::Operation::rename, "/data/t-0");
  start_with_leader(2, {2});
  EXPECT_EQ(log_end(), -1);
  disk_->fail_when(nullptr);
  start_with_leader(no_leader, {});
  EXPECT_EQ(log_end(), 1);
  EXPECT_TRUE(replica().has_lost_history());
}

TEST_F(LostHistory, the_folder_never_returns_once_the_new_copy_has_been_in_the_isr) {
  start_with_leader(2, {2});
  test_->apply(wire::PartitionChangeRecord{.partition_id = 0, .topic_id = topic_, .isr = {{1, 2}}}, 0);
  test_->publish();
  restart_with_leader(no_leader, {});
  expect_replaced();
}

TEST_F(LostHistory, the_stray_is_reported_until_the_new_copy_has_been_in_the_isr) {
  start_with_leader(2, {2});
  EXPECT_TRUE(reports_stray());
  test_->apply(wire::PartitionChangeRecord{.partition_id = 0, .topic_id = topic_, .isr = {{1, 2}}}, 0);
  test_->publish();
  elect(2);
  EXPECT_FALSE(reports_stray());
}

TEST_F(LostHistory, a_folder_that_was_a_superseded_stray_before_is_reported_too) {
  TestBroker::must(disk_->replace_file("/data/t-0/castellan.superseded", {}));
  start_with_leader(2, {2});
  EXPECT_TRUE(reports_stray());
}

TEST_F(LostHistory, the_last_leader_reports_no_stray_that_an_earlier_release_has_left) {
  TestBroker::must(disk_->remove(mark_));
  add_older_stray();
  start_with_leader(no_leader, {1});
  EXPECT_FALSE(reports_stray());
}

TEST_F(LostHistory, an_elected_replica_keeps_its_log_also_as_a_follower) {
  start_with_leader(no_leader, {});
  elect(1);
  EXPECT_FALSE(disk_->exists(mark_));
  elect(2);
  EXPECT_EQ(log_end(), 1);
}

TEST_F(LostHistory, the_replica_is_not_elected_without_a_comparison) {
  start_with_leader(no_leader, {1});
  EXPECT_FALSE(test_->ready) << "the broker registers again, as after a crash";
}

}  // namespace lost_history_test
}  // namespace castellan::broker
