// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the first open makes of the marks that storage format 5 had.

#include "broker/testing/test_strays.h"

namespace castellan::broker {
namespace old_marks_test {

using store::FolderState;
using stray_tests::no_leader;
using Operation = io::MemoryFileSystem::Operation;

constexpr std::string_view lost_history = "castellan.lost-history";
constexpr std::string_view maybe_committed = "00000000000000000001.maybe-committed";

class OldMarks : public stray_tests::StrayFixture {};

TEST_F(OldMarks, a_lost_history_beside_another_leader_becomes_a_stray) {
  add_file(lost_history);
  start_with_leader(2, {2});
  EXPECT_EQ(log_end(), 0);
  EXPECT_EQ(count_strays(), 1);
  EXPECT_FALSE(has_file(lost_history));
}

TEST_F(OldMarks, a_lost_history_that_cannot_be_set_aside_does_not_follow) {
  add_file(lost_history);
  fail_operation(Operation::rename, "t-0");
  start_with_leader(2, {2});
  EXPECT_TRUE(replica().offline());
  EXPECT_TRUE(has_file(lost_history));
  disk_->fail_when({});
  test_->pass(std::chrono::seconds(30));
  EXPECT_EQ(log_end(), 0);
  EXPECT_EQ(count_strays(), 1);
}

TEST_F(OldMarks, a_lost_history_without_a_leader_is_compared_and_can_lead) {
  add_file(lost_history);
  start_with_leader(no_leader, {1});
  EXPECT_EQ(state(), FolderState::records_lost);
  EXPECT_FALSE(test_->ready) << "the broker registers again, as after a crash";
  elect(1);
  EXPECT_EQ(log_end(), 1);
  EXPECT_EQ(state(), FolderState::whole);
  elect(2);
  EXPECT_EQ(log_end(), 1);
  EXPECT_FALSE(has_file(lost_history));
}

TEST_F(OldMarks, a_lost_history_becomes_a_stray_also_if_another_broker_is_elected_later) {
  add_file(lost_history);
  start_with_leader(no_leader, {});
  start_with_leader(no_leader, {});
  EXPECT_EQ(log_end(), 1);
  elect(2);
  EXPECT_EQ(log_end(), 0);
  EXPECT_EQ(count_strays(), 1);
}

TEST_F(OldMarks, maybe_committed_records_are_still_kept_by_a_truncation) {
  add_file(maybe_committed);
  TestBroker::must(disk_->remove("/data/replication-offset-checkpoint"));
  start_with_leader(no_leader, {});
  EXPECT_FALSE(has_file(maybe_committed));
  start_with_leader(2, {2});
  EXPECT_TRUE(keeps_truncated_record());
}

TEST_F(OldMarks, a_maybe_committed_file_that_the_stored_high_watermark_has_reached_is_removed) {
  add_file(maybe_committed);
  start_with_leader(no_leader, {1});
  EXPECT_FALSE(has_file(maybe_committed));
  EXPECT_EQ(state(), FolderState::whole);
}

TEST_F(OldMarks, a_failed_conversion_is_repeated_before_the_log_serves) {
  add_file(lost_history);
  fail_operation(Operation::open, "castellan.records-lost");
  start_with_leader(no_leader, {});
  EXPECT_TRUE(replica().offline());
  disk_->fail_when({});
  test_->pass(std::chrono::seconds(5));
  EXPECT_EQ(log_end(), 1);
  EXPECT_EQ(state(), FolderState::records_lost);
}

}  // namespace old_marks_test
}  // namespace castellan::broker
