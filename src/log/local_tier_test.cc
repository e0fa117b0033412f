// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/damage_testing.h"
#include "log/local_tier_testing.h"
#include "log/start_mark.h"

namespace castellan::log {
namespace local_tier_test {

using Epochs = std::vector<EpochEntry>;

TEST_F(LocalTierTest, total_retention_does_not_wait_for_uploads) {
  EXPECT_EQ(log_->local().expired_end(now, -1, 1), 4);
  EXPECT_EQ(log_->delete_old_segments(now), 2);
  EXPECT_EQ(log_->log_start_offset(), 4);
}

TEST_F(LocalTierTest, a_local_deletion_keeps_the_log_start_the_epochs_and_the_producers_across_a_crash) {
  ASSERT_TRUE(log_->local().delete_below(6, now) && log_->flush());
  crash_and_open();
  EXPECT_EQ(log_->log_start_offset(), 0);
  EXPECT_EQ(log_->local().start_offset(), 6);
  EXPECT_EQ(log_->leader_epochs().entries(), (Epochs{{0, 0}, {3, 4}}));
  EXPECT_TRUE(knows_producer(*log_));
  EXPECT_TRUE(log_->integrity().damaged_ranges().empty());
  EXPECT_EQ(log_->read(5, 100, 6, true).error().code, ErrorCode::OFFSET_OUT_OF_RANGE);
}

TEST_F(LocalTierTest, the_log_start_moves_through_the_remote_prefix_into_the_local_segments) {
  ASSERT_TRUE(log_->local().delete_below(4, now) && log_->advance_log_start(1));
  EXPECT_EQ(log_->local().start_offset(), 4);
  EXPECT_EQ(log_->leader_epochs().entries(), (Epochs{{0, 1}, {3, 4}}));
  ASSERT_TRUE(log_->advance_log_start(5));
  EXPECT_EQ(log_->local().start_offset(), 5);
  EXPECT_FALSE(log_->local().has_remote_prefix());
}

TEST_F(LocalTierTest, a_transaction_that_begins_in_the_remote_prefix_holds_back_the_last_stable_offset) {
  Bytes open = bench_.batch(2, {.producer_id = 8, .producer_epoch = 0, .base_sequence = 0, .transactional = true});
  ASSERT_TRUE(log_->append_as_leader(open, 3, now) && log_->roll(now));
  log_->set_high_watermark(8);
  ASSERT_TRUE(log_->local().delete_below(8, now));
  EXPECT_EQ(log_->last_stable_offset(), 6);
}

TEST_F(LocalTierTest, an_old_local_segment_does_not_expire_the_remote_prefix) {
  ASSERT_TRUE(log_->local().delete_below(4, now));
  log_->set_config({.retention_ms = 1, .is_partition = true, .is_tiered = true});
  const WallTime later{INT64_MAX / 2};
  EXPECT_EQ(log_->delete_old_segments(later), 0);
  ASSERT_TRUE(log_->advance_log_start(4));
  EXPECT_EQ(log_->delete_old_segments(later), 1);
}

TEST_F(LocalTierTest, a_transaction_that_begins_in_the_remote_prefix_stays_open_after_a_repair) {
  Bytes open = bench_.batch(2, {.producer_id = 8, .producer_epoch = 0, .base_sequence = 0, .transactional = true});
  ASSERT_TRUE(log_->append_as_leader(open, 3, now) && log_->roll(now) && log_->flush());
  log_->set_high_watermark(8);
  ASSERT_TRUE(log_->local().delete_below(8, now));
  log_.reset();
  ASSERT_TRUE(bench_.files.open(bench_.path(segment_file_name(8, rescan_suffix)), io::OpenMode::create));
  log_ = bench_.open();
  EXPECT_EQ(log_->producers().first_undecided_offset(), 6);
}

TEST_F(LocalTierTest, a_log_that_is_no_longer_tiered_starts_at_its_local_start) {
  ASSERT_TRUE(log_->local().delete_below(4, now));
  log_->set_config({.is_partition = true});
  EXPECT_EQ(log_->log_start_offset(), 4);
  EXPECT_EQ(log_->leader_epochs().entries(), (Epochs{{3, 4}}));
}

TEST_F(LocalTierTest, a_truncation_keeps_the_prefix_unless_it_reaches_into_it) {
  ASSERT_TRUE(log_->local().delete_below(4, now) && log_->advance_log_start(1));
  ASSERT_TRUE(log_->truncate_to(4));
  EXPECT_EQ(log_->log_start_offset(), 1);
  EXPECT_TRUE(knows_producer(*log_));
  ASSERT_TRUE(log_->truncate_to(3));
  EXPECT_EQ(log_->log_start_offset(), 1);
  EXPECT_EQ(log_->log_end_offset(), 1);
}

TEST_F(LocalTierTest, a_log_start_that_a_crash_has_lowered_gets_its_epochs_from_the_batches) {
  ASSERT_TRUE(log_->local().delete_below(2, now) && log_->advance_log_start(5) && log_->flush());
  bench_.options.recovery_point = 6;
  crash_and_open();
  ASSERT_EQ(log_->log_start_offset(), 0);
  EXPECT_EQ(log_->leader_epochs().entries(), (Epochs{{0, 2}, {3, 4}}));
}

TEST_F(LocalTierTest, restored_epochs_join_those_of_the_batches) {
  ASSERT_TRUE(log_->local().delete_below(2, now));
  LeaderEpochCache from_batches;
  from_batches.assign(0, 2);
  from_batches.assign(3, 4);
  log_->epoch_file().replace(from_batches);
  log_->local().restore_epochs(Epochs{{0, 0}, {2, 3}});
  EXPECT_EQ(log_->leader_epochs().entries(), (Epochs{{0, 0}, {3, 4}}));
}

TEST_F(LocalTierTest, a_copy_adopts_the_prefix) {
  EXPECT_EQ(log_->local().remote_prefix()->has_value(), false);
  ASSERT_TRUE(log_->local().delete_below(4, now));
  const auto copy = bench_.open("copy-0");
  ASSERT_TRUE(copy->truncate_fully_and_start_at(4) && copy->local().adopt(**log_->local().remote_prefix(), now));
  EXPECT_EQ(copy->log_start_offset(), 0);
  EXPECT_EQ(copy->leader_epochs().entries(), (Epochs{{0, 0}}));
  EXPECT_TRUE(knows_producer(*copy));
}

TEST_F(LocalTierTest, a_crash_at_any_step_of_an_installation_leaves_the_empty_log_or_the_whole_prefix) {
  ASSERT_TRUE(log_->local().delete_below(6, now));
  const RemotePrefix prefix = **log_->local().remote_prefix();
  Prng random(1);
  for (int steps = 0, installed = 0; installed == 0; ++steps) {
    LogBench other{.config = bench_.config};
    other.open().reset();
    int left = steps;
    other.files.fail_when([&](auto, const std::string&) { return left-- > 0 ? std::nullopt : std::optional(EIO); });
    installed = install_remote_prefix(other.files, other.directory, prefix) ? 1 : 0;
    other.files.fail_when(nullptr);
    other.files.crash(&random);
    const auto log = other.open();
    const bool has_prefix = log->log_end_offset() == 6;
    EXPECT_TRUE(has_prefix || (installed == 0 && log->log_end_offset() == 0)) << steps;
    EXPECT_EQ(log->log_start_offset(), 0);
    EXPECT_EQ(knows_producer(*log), has_prefix) << steps;
    EXPECT_EQ(log->leader_epochs().entries(), has_prefix ? prefix.epochs : Epochs{}) << steps;
  }
}

TEST_F(LocalTierTest, a_damaged_snapshot_is_not_installed) {
  LogBench other{.config = bench_.config};
  other.open().reset();
  const RemotePrefix prefix{.end_offset = 6, .producer_snapshot = Bytes(20, 1)};
  EXPECT_EQ(install_remote_prefix(other.files, other.directory, prefix).error().code, ErrorCode::CORRUPT_MESSAGE);
  EXPECT_EQ(other.open()->log_end_offset(), 0);
}

TEST_F(LocalTierTest, a_start_mark_needs_no_new_file_and_counts_until_the_log_restarts_below_it) {
  bench_.files.fail_when([](auto operation, const std::string& path) {
    const bool creates = operation != io::MemoryFileSystem::Operation::rename && path.ends_with(".start");
    return creates ? std::optional(ENOSPC) : std::nullopt;
  });
  ASSERT_TRUE(log_->advance_log_start(1));
  EXPECT_FALSE(write_start_mark(*log_));
  ASSERT_TRUE(log_->advance_log_start(2));
  EXPECT_EQ(write_start_mark(*log_), true);
  ASSERT_TRUE(log_->advance_log_start(4));
  EXPECT_EQ(write_start_mark(*log_), false);
  bench_.files.fail_when(nullptr);
  ASSERT_TRUE(log_->delete_old_segments(now) && log_->flush());
  crash_and_open();
  EXPECT_EQ(log_->log_start_offset(), 4);
  ASSERT_TRUE(log_->truncate_fully_and_start_at(0) && log_->flush());
  crash_and_open();
  EXPECT_EQ(log_->log_start_offset(), 0);
}

}  // namespace local_tier_test
}  // namespace castellan::log
