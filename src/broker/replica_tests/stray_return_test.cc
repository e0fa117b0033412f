// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Whether a stray without a lost history replaces an empty copy when the partition has no leader.

#include "broker/testing/test_strays.h"

namespace castellan::broker {
namespace stray_return_test {

using stray_tests::no_leader;
using Operation = io::MemoryFileSystem::Operation;

class StrayReturn : public stray_tests::StrayFixture {
 protected:
  void make_stray() {
    TestBroker::must(disk_->rename("/data/t-0", older_stray_));
    TestBroker::must(disk_->remove("/data/.castellan_partitions"));
  }
  void make_reassigned_stray() {
    make_stray();
    TestBroker::must(disk_->replace_file(io::join(older_stray_, "castellan.kept"), as_bytes("reassigned\n")));
  }
  void expect_kept() {
    EXPECT_LE(log_end(), 0);
    EXPECT_TRUE(disk_->exists(older_stray_));
    EXPECT_TRUE(reports_stray());
  }
  void return_and_lead_below_minimum_isr() {
    make_stray();
    TestBroker::must(disk_->remove("/data/replication-offset-checkpoint"));
    start_with_leader(no_leader, {});
    test_->apply(
        wire::ConfigRecord{.resource_type = 2, .resource_name = "t", .name = "min.insync.replicas", .value = "2"}, 0);
    test_->publish();
    elect(1);
    ASSERT_TRUE(replica().leads());
    ASSERT_EQ(replica().high_watermark(), 0);
  }
  void expect_committed_truncation_after_restart() {
    test_.reset();
    disk_->fail_when({});
    start_with_leader(2, {2});
    log::Log& log = *test_->broker->partitions().hosted({TopicId{topic_}, 0})->log();
    ASSERT_TRUE(log.truncate_to(0).value());
    EXPECT_EQ(log.folder().take_kept_files().size(), 1U);
  }

  const std::string loss_mark_ = "/data/t-0/castellan.records-lost";
};

TEST_F(StrayReturn, the_stray_returns_if_the_leader_ends_before_it_has_sent_records) {
  make_stray();
  start_with_leader(2, {2});
  EXPECT_EQ(log_end(), 0);
  lose_leader();
  EXPECT_EQ(log_end(), 1);
}

TEST_F(StrayReturn, its_records_are_kept_as_committed_after_it_has_led_below_the_minimum_isr) {
  return_and_lead_below_minimum_isr();
  EXPECT_FALSE(disk_->exists(loss_mark_));
  expect_committed_truncation_after_restart();
}

TEST_F(StrayReturn, its_records_are_kept_as_committed_if_the_disk_refuses_to_create_the_maybe_committed_file) {
  fail_operation(Operation::open, ".maybe-committed");
  return_and_lead_below_minimum_isr();
  EXPECT_FALSE(disk_->exists(loss_mark_));
  expect_committed_truncation_after_restart();
}

TEST_F(StrayReturn, its_loss_mark_stays_if_the_disk_also_refuses_the_rename) {
  disk_->fail_when([](Operation operation, const std::string& path) {
    const bool is_refused =
        path.ends_with(".maybe-committed") || (operation == Operation::rename && path.ends_with(".records-lost"));
    return is_refused ? std::optional(ENOSPC) : std::nullopt;
  });
  return_and_lead_below_minimum_isr();
  EXPECT_TRUE(disk_->exists(loss_mark_));
  expect_committed_truncation_after_restart();
}

TEST_F(StrayReturn, it_does_not_return_to_a_running_replica_that_could_lead_without_a_comparison) {
  make_stray();
  start_with_leader(2, {2});
  test_->apply(
      wire::PartitionChangeRecord{
          .partition_id = 0, .topic_id = topic_, .leader = no_leader, .eligible_leader_replicas = {{1}}},
      2);
  test_->publish();
  expect_kept();
}

TEST_F(StrayReturn, it_does_not_return_to_a_replica_that_a_reassignment_adds) {
  make_reassigned_stray();
  start_with_leader(2, {2}, {1});
  lose_leader();
  expect_kept();
}

TEST_F(StrayReturn, it_does_not_return_if_a_second_reassignment_removes_that_replica) {
  make_reassigned_stray();
  start_with_leader(2, {2}, {1});
  wire::PartitionChangeRecord removal{.partition_id = 0, .topic_id = topic_, .removing_replicas = {{1}}};
  removal.adding_replicas.emplace();
  test_->apply(removal, 0);
  lose_leader();
  expect_kept();
}

TEST_F(StrayReturn, it_does_not_return_at_the_start_of_such_a_replica) {
  make_reassigned_stray();
  start_with_leader(no_leader, {}, {1});
  expect_kept();
}

TEST_F(StrayReturn, it_returns_to_an_added_replica_that_has_reached_the_isr) {
  make_reassigned_stray();
  start_with_leader(no_leader, {1}, {1});
  EXPECT_EQ(log_end(), 1);
}

TEST_F(StrayReturn, one_that_was_never_reassigned_returns_during_a_reassignment) {
  make_stray();
  start_with_leader(no_leader, {2}, {2});
  EXPECT_EQ(log_end(), 1) << "a power failure may have shortened the last leader's log";
}

TEST_F(StrayReturn, two_strays_take_the_empty_copy_offline) {
  add_older_stray();
  TestBroker::must(disk_->rename("/data/t-0", "/data/t-0.fedcba9876543210fedcba9876543210-stray"));
  start_with_leader(2, {2});
  lose_leader();
  EXPECT_EQ(log_end(), -1)
      << "the election must wait, because a power failure may have shortened the last leader's log";
  expect_kept();
}

}  // namespace stray_return_test
}  // namespace castellan::broker
