// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The state of a folder outlasts restarts, and no replica serves with a loss that its folder does not show.

#include "broker/testing/test_strays.h"

namespace castellan::broker {
namespace stored_states_test {

using store::FolderState;
using stray_tests::no_leader;
using Operation = io::MemoryFileSystem::Operation;

constexpr std::string_view mark = "castellan.records-lost";

class StoredStates : public stray_tests::StrayFixture {
 protected:
  void lose_folder() {
    TestBroker::must(disk_->remove_all("/data/t-0"));
    TestBroker::must(disk_->remove("/data/.castellan_partitions"));
  }
  void lose_synced_record() { add_file("00000000000000000000.log"); }
  void lose_high_watermark() {
    add_file(mark);
    TestBroker::must(disk_->remove("/data/replication-offset-checkpoint"));
  }
  void join_isr() {
    test_->apply(wire::PartitionChangeRecord{.partition_id = 0, .topic_id = topic_, .isr = {{1, 2}}}, 0);
    test_->publish();
  }
};

TEST_F(StoredStates, a_folder_that_is_created_again_has_lost_records_until_it_is_in_the_isr) {
  lose_folder();
  start_with_leader(2, {2});
  start_with_leader(2, {2});
  EXPECT_EQ(state(), FolderState::records_lost);
  join_isr();
  EXPECT_EQ(state(), FolderState::whole);
  EXPECT_FALSE(has_file(mark));
}

TEST_F(StoredStates, no_log_is_created_before_its_mark) {
  lose_folder();
  fail_operation(Operation::open, std::string(mark));
  start_with_leader(2, {2});
  EXPECT_TRUE(replica().offline());
  EXPECT_FALSE(disk_->exists("/data/t-0"));
  disk_->fail_when({});
  test_->pass(std::chrono::seconds(5));
  EXPECT_EQ(log_end(), 0);
  EXPECT_TRUE(has_file(mark));
}

TEST_F(StoredStates, a_folder_whose_creation_was_interrupted_has_lost_records) {
  lose_folder();
  TestBroker::must(disk_->make_directories("/data/t-0"));
  start_with_leader(no_leader, {1});
  EXPECT_EQ(state(), FolderState::records_lost);
  EXPECT_FALSE(test_->ready) << "the broker registers again, as after a crash";
}

TEST_F(StoredStates, a_loss_that_cannot_be_stored_keeps_the_replica_offline_and_the_checkpoints_as_they_are) {
  lose_synced_record();
  disk_->fail_when([](Operation operation, const std::string& path) {
    return operation == Operation::open && path.ends_with(mark) ? std::optional(ENOSPC) : std::nullopt;
  });
  start_with_leader(2, {2});
  EXPECT_TRUE(replica().offline());
  test_->pass(std::chrono::seconds(120));
  test_.reset();
  disk_->fail_when({});
  start_with_leader(2, {2});
  EXPECT_EQ(log_end(), 0);
  EXPECT_TRUE(has_file(mark));
}

TEST_F(StoredStates, an_unreadable_mark_keeps_the_replica_offline) {
  add_file(mark);
  fail_operation(Operation::open, std::string(mark));
  start_with_leader(2, {2});
  EXPECT_TRUE(replica().offline());
}

TEST_F(StoredStates, a_mark_that_cannot_be_removed_stays_until_the_next_start) {
  add_file(mark);
  fail_operation(Operation::remove, std::string(mark));
  start_with_leader(2, {2});
  join_isr();
  EXPECT_EQ(state(), FolderState::whole);
  disk_->fail_when({});
  test_->broker->partitions().close(1);
  start_with_leader(2, {2});
  EXPECT_TRUE(has_file(mark));
  join_isr();
  EXPECT_FALSE(has_file(mark));
}

TEST_F(StoredStates, records_without_a_high_watermark_are_kept_as_committed_after_leading_below_the_minimum_isr) {
  settings_["min.insync.replicas"] = "2";
  lose_high_watermark();
  start_with_leader(1, {1});
  ASSERT_TRUE(replica().leads());
  ASSERT_EQ(replica().high_watermark(), 0);
  start_with_leader(2, {2});
  EXPECT_TRUE(keeps_truncated_record());
}

TEST_F(StoredStates, the_minimum_isr_makes_such_a_folder_whole) {
  settings_["min.insync.replicas"] = "2";
  lose_high_watermark();
  start_with_leader(1, {1});
  EXPECT_EQ(state(), FolderState::records_lost);
  join_isr();
  EXPECT_EQ(state(), FolderState::whole);
}

TEST_F(StoredStates, such_a_folder_becomes_a_stray_if_it_is_reassigned_before) {
  lose_high_watermark();
  start_with_leader(2, {2});
  test_->apply(wire::PartitionChangeRecord{.partition_id = 0, .topic_id = topic_, .replicas = {{2}}}, 0);
  test_->publish();
  EXPECT_EQ(count_strays(), 1);
}

}  // namespace stored_states_test
}  // namespace castellan::broker
