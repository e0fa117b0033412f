// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A follower that has missed the end of tiering copies the records that its leader has kept.

#include "broker/testing/test_late_follower.h"

namespace castellan::broker {
namespace missing_prefix_test {

using namespace std::chrono_literals;

class MissingPrefix : public LateFollowerTest {};

TEST_F(MissingPrefix, a_follower_outside_the_isr_copies_it) {
  begin_with_late_follower();
  leave_out(2);
  disable_tiering();
  cluster_->reconnect(2);
  ASSERT_TRUE(has_copied_from(1));
  expect_after_election({"b", "c", "-"});
  EXPECT_EQ(log(2).leader_epochs().epoch_for_offset(1), log(1).leader_epochs().epoch_for_offset(1));
}

TEST_F(MissingPrefix, restarts_before_and_after_the_copy_forget_nothing) {
  begin_with_late_follower();
  leave_out(2);
  disable_tiering();
  for (int restarts = 0; restarts < 2; ++restarts) {
    cluster_->restart(2, [] {});
    cluster_->run_for(30s);  // The checkpoints are written meanwhile.
  }
  cluster_->reconnect(2);
  ASSERT_TRUE(has_copied_from(1));
  cluster_->restart(2, [] {});
  ASSERT_TRUE(has_copied_from(1));
  expect_after_election({"b", "c", "-"});
}

TEST_F(MissingPrefix, an_in_sync_follower_that_learns_late_copies_it_when_the_minimum_isr_allows) {
  begin_with_needed_follower();
  cluster_->run_for(70s);
  EXPECT_FALSE(cluster_->partition(2, "t").replica().has_resigned());
  EXPECT_FALSE(cluster_->partition(2, "t").damage().empty());
  EXPECT_EQ(cluster_->produce(1, "t", "d"), ErrorCode::NONE);
  // DeleteRecords relies on this report, so it is the stored start and not the end of the gap.
  EXPECT_EQ(cluster_->partition(1, "t").state().follower(NodeId{2})->log_start, 1);
  cluster_->reconnect(3);
  ASSERT_TRUE(has_copied_from(1));
  EXPECT_EQ(log(2).log_end_offset(), log(1).log_end_offset());
}

TEST_F(MissingPrefix, the_copy_does_not_wait_without_an_end_or_where_consumers_meet_the_gap) {
  begin_with_needed_follower({1, 2});
  EXPECT_TRUE(has_copied_from(1));
  begin_with_needed_follower({1, 2, 3}, "true");
  EXPECT_TRUE(has_copied_from(1));
  broker_settings_["replica.selector.class"] = "org.apache.kafka.common.replica.RackAwareReplicaSelector";
  begin_with_needed_follower();
  EXPECT_TRUE(has_copied_from(1));
}

TEST_F(MissingPrefix, the_election_of_a_follower_that_the_minimum_isr_needs_deletes_nothing) {
  begin_with_needed_follower();
  cluster_->elect("t", 2, {1, 2});
  ASSERT_TRUE(has_copied_from(1));  // It resigns, although the ISR then falls below its minimum.
  EXPECT_EQ(log(1).log_start_offset(), 1);
  expect_after_election({"b", "c", "-"});
}

TEST_F(MissingPrefix, it_begins_at_the_leader_start) {
  for (const int64_t start : {2, 3}) {
    begin_with_late_follower();
    leave_out(2);
    disable_tiering();
    ASSERT_TRUE(log(1).advance_log_start(start));
    cluster_->reconnect(2);
    ASSERT_TRUE(has_copied_from(start));
    EXPECT_FALSE(cluster_->partition(2, "t").missing_prefix());
    expect_after_election(start == 2 ? Values{"c", "-"} : Values{"-"});
  }
}

TEST_F(MissingPrefix, a_follower_that_reads_the_deletions_in_the_catalog_first_copies_it) {
  begin_with_late_follower();
  leave_out(2);
  cluster_->withhold_metadata(2);
  disable_tiering();
  cluster_->reconnect(2);
  cluster_->run_for(10s);
  cluster_->release_metadata(2);
  ASSERT_TRUE(has_copied_from(1));
  expect_after_election({"b", "c", "-"});
}

TEST_F(MissingPrefix, a_follower_that_was_down_needs_neither_its_checkpoint_nor_the_setting) {
  begin_with_late_follower();
  leave_out(2);
  cluster_->withhold_metadata(2);
  disable_tiering();
  cluster_->set_config("t", "remote.log.delete.on.disable", "false");
  cluster_->restart(2, [&] { TestBroker::must(cluster_->disk(2).remove("/data/log-start-offset-checkpoint")); });
  cluster_->release_metadata(2);
  cluster_->reconnect(2);
  ASSERT_TRUE(has_copied_from(1));
  EXPECT_FALSE(cluster_->disk(2).exists("/data/t-0/castellan.offloaded"));
  expect_after_election({"b", "c", "-"});
}

TEST_F(MissingPrefix, a_follower_that_has_missed_the_whole_time_without_tiering_copies_it) {
  begin_with_late_follower();
  leave_out(2);
  cluster_->withhold_metadata(2);
  disable_tiering();
  enable_tiering_without_uploads();
  cluster_->release_metadata(2);
  cluster_->reconnect(2);
  ASSERT_TRUE(has_copied_from(1));
  EXPECT_EQ(log(2).segments().first_offset(), 1);
  expect_after_election({"b", "c", "-"});
}

TEST_F(MissingPrefix, it_is_copied_from_the_remote_tier_if_the_leader_has_offloaded_it_again) {
  // A restart removes the leader epochs before the log start.
  for (const bool restarts : {false, true}) {
    begin_with_late_follower();
    leave_out(2);
    disable_tiering();
    cluster_->set_config("t", "local.retention.bytes", "1");
    cluster_->set_config("t", "remote.storage.enable", "true");
    ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
    cluster_->run_for(70s);
    if (restarts) cluster_->restart(2, [] {});
    cluster_->reconnect(2);
    ASSERT_TRUE(has_copied_from(1)) << restarts;
    expect_after_election({"b", "c", "-"});
  }
}

TEST_F(MissingPrefix, what_the_own_retention_has_deleted_is_not_copied_after_a_restart) {
  begin({1, 2}, {{"local.retention.bytes", "200"}});
  write_segments({"a", "b", "c"});
  ASSERT_TRUE(eventually([&] { return log(1).local().start_offset() == 1 && log(2).local().start_offset() == 1; }));
  disable_tiering();
  ASSERT_TRUE(log(2).advance_log_start(2));
  ASSERT_TRUE(eventually([&] { return log(2).segments().first_offset() == 2; }));
  cluster_->restart(2, [] {});
  cluster_->run_for(70s);
  EXPECT_EQ(log(1).log_start_offset(), 1);
  EXPECT_EQ(log(2).log_start_offset(), 2);
}

TEST_F(MissingPrefix, a_tiered_log_keeps_a_start_that_its_leader_does_not_know) {
  begin_with_late_follower();
  ASSERT_TRUE(log(2).advance_log_start(3));
  cluster_->at(2).partitions().store_log_start(cluster_->partition(2, "t"), [](const Result<void>& /*stored*/) {});
  cluster_->restart(2, [] {});
  cluster_->run_for(70s);
  EXPECT_EQ(log(2).log_start_offset(), 3);
}

TEST_F(MissingPrefix, in_sync_followers_do_not_leave_the_isr_together) {
  begin({1, 2, 3}, {{"local.retention.bytes", "-1"}, {"min.insync.replicas", "2"}});
  write_segments({"a", "b", "c"});
  ASSERT_TRUE(eventually([&] { return list_offset(1, -6) == 3; }));
  for (const int32_t follower : {2, 3}) {
    ASSERT_TRUE(log(follower).local().delete_below(3, WallTime{}));
    cluster_->cut_off(follower);
  }
  disable_tiering();
  for (const int32_t follower : {2, 3}) cluster_->reconnect(follower);
  cluster_->elect("t", 1, {1, 2, 3});
  const auto has_copied = [&](int32_t follower) {
    const auto& replica = cluster_->partition(follower, "t");
    return !replica.offline() && log(follower).log_start_offset() == 0 && replica.damage().empty();
  };
  ASSERT_TRUE(eventually([&] { return has_copied(2); }));
  EXPECT_FALSE(has_copied(3));
  EXPECT_TRUE(eventually([&] { return has_copied(3); }));
}

TEST_F(MissingPrefix, a_full_disk_only_delays_the_copy) {
  for (const char* file : {"log-start-offset-checkpoint", "manifest"}) {
    begin_with_late_follower();
    leave_out(2);
    disable_tiering();
    cluster_->disk(2).fail_when([file](auto operation, const std::string& path) {
      const bool fails = operation == io::MemoryFileSystem::Operation::write && path.contains(file);
      return fails ? std::optional(ENOSPC) : std::nullopt;
    });
    cluster_->reconnect(2);
    const auto opened_before = cluster_->partition(2, "t").log_id().number;
    cluster_->run_for(20s);
    EXPECT_LE(cluster_->partition(2, "t").log_id().number - opened_before, 3U) << file;
    cluster_->disk(2).fail_when(nullptr);
    ASSERT_TRUE(has_copied_from(1)) << file;
    expect_after_election({"b", "c", "-"});
  }
}

}  // namespace missing_prefix_test
}  // namespace castellan::broker
