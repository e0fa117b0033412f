// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The producer snapshot at the local start must survive damage, full disks and interrupted deletions.

#include "log/damage_testing.h"
#include "log/local_tier_testing.h"

namespace castellan::log {
namespace local_tier_snapshot_test {

TEST_F(LocalTierTest, a_missing_or_damaged_snapshot_is_rebuilt_from_an_earlier_one_or_from_the_batches) {
  const auto stored = log_->local().begin_snapshot(6).run();
  ASSERT_TRUE(stored && !stored->was_rebuilt);
  flip_bits(bench_.files, snapshot_at(6), 12, 1);
  for (const int64_t removed : {4, 2}) {
    ASSERT_TRUE(bench_.files.remove(snapshot_at(removed)));
    const auto rebuilt = log_->local().begin_snapshot(6).run();
    ASSERT_TRUE(rebuilt && rebuilt->was_rebuilt);
    EXPECT_EQ(rebuilt->bytes, stored->bytes);
  }
  ASSERT_TRUE(log_->local().store_snapshot(6, stored->bytes));
  EXPECT_FALSE(log_->local().begin_snapshot(6).run()->was_rebuilt);
}

TEST_F(LocalTierTest, a_snapshot_is_not_rebuilt_from_a_damaged_segment) {
  ASSERT_TRUE(bench_.files.remove(snapshot_at(2)));
  flip_bits(bench_.files, bench_.path(segment_file_name(0, log_suffix)), 70, 1);
  EXPECT_EQ(log_->local().begin_snapshot(2).run().error().code, ErrorCode::CORRUPT_MESSAGE);
}

TEST_F(LocalTierTest, a_rebuilt_snapshot_begins_behind_damage_below_the_log_start) {
  bench_.append(*log_, 2);
  bench_.append(*log_, 2, {.producer_id = 8, .producer_epoch = 0, .base_sequence = 0});
  ASSERT_TRUE(log_->roll(now) && bench_.files.remove(snapshot_at(10)));
  log_->set_high_watermark(10);
  flip_bits(bench_.files, bench_.path(segment_file_name(6, log_suffix)), 70, 1);
  ASSERT_TRUE(log_->advance_log_start(7));
  EXPECT_FALSE(log_->local().begin_snapshot(10).run());
  ASSERT_TRUE(log_->advance_log_start(8));
  ProducerStates producers;
  ASSERT_TRUE(producers.decode_snapshot(log_->local().begin_snapshot(10).run().value().bytes, 0, INT64_MAX));
  EXPECT_EQ(producers.find(7), nullptr);
  EXPECT_NE(producers.find(8), nullptr);
}

// The mark stays if the disk is full after the repair.
TEST_F(LocalTierTest, the_rescan_mark_of_a_deleted_segment_does_not_remove_the_first_snapshot) {
  const std::string mark = bench_.path(segment_file_name(0, rescan_suffix));
  ASSERT_TRUE(bench_.files.open(mark, io::OpenMode::create));
  ASSERT_TRUE(log_->local().delete_below(4, now));
  log_.reset();
  log_ = bench_.open();
  EXPECT_TRUE(knows_producer(*log_));
  EXPECT_FALSE(bench_.files.exists(mark));
}

std::optional<int> refuse_writes(io::MemoryFileSystem::Operation operation, const std::string& /*path*/) {
  return operation == io::MemoryFileSystem::Operation::write ? std::optional(ENOSPC) : std::nullopt;
}

TEST_F(LocalTierTest, a_rescan_on_a_full_disk_removes_only_wrong_snapshots) {
  log_.reset();
  ASSERT_TRUE(bench_.files.open(bench_.path(segment_file_name(0, rescan_suffix)), io::OpenMode::create));
  ASSERT_TRUE(bench_.files.replace_file(snapshot_at(2), ProducerStates().encode_snapshot()));
  bench_.files.fail_when(refuse_writes);
  log_ = bench_.open();
  EXPECT_FALSE(bench_.files.exists(snapshot_at(2)));
  EXPECT_FALSE(log_->local().begin_snapshot(4).run().value().was_rebuilt);
}

TEST_F(LocalTierTest, a_rescan_on_a_full_disk_keeps_snapshots_whose_producers_have_expired) {
  bench_.options.now = WallTime{log_->producers().find(7)->last_timestamp + bench_.config.producer_id_expiration_ms};
  bench_.options.recovery_point = 6;
  log_.reset();
  ASSERT_TRUE(bench_.files.open(bench_.path(segment_file_name(2, rescan_suffix)), io::OpenMode::create));
  bench_.files.fail_when(refuse_writes);
  log_ = bench_.open();
  EXPECT_FALSE(knows_producer(*log_));
  EXPECT_TRUE(bench_.files.exists(snapshot_at(4)));
}

TEST_F(LocalTierTest, a_roll_past_lost_records_on_a_full_disk_keeps_the_first_snapshot) {
  ASSERT_TRUE(log_->local().delete_below(6, now) && log_->flush());
  bench_.options.only_replica = true;
  bench_.options.known_end = 8;
  bench_.files.fail_when(refuse_writes);
  for (int start = 0; start < 2; ++start) {
    log_.reset();
    log_ = bench_.open();
    EXPECT_TRUE(knows_producer(*log_));
  }
}

TEST_F(LocalTierTest, an_interrupted_deletion_leaves_no_first_segment_without_its_snapshot) {
  ASSERT_TRUE(log_->local().delete_below(2, now));
  bench_.files.fail_when([](auto /*operation*/, const std::string& path) {
    return path.contains(segment_file_name(2, log_suffix)) ? std::optional(EIO) : std::nullopt;
  });
  ASSERT_FALSE(log_->local().delete_below(4, now));
  bench_.files.fail_when(nullptr);
  log_.reset();
  log_ = bench_.open();
  ASSERT_EQ(log_->local().start_offset(), 2);
  EXPECT_FALSE((*log_->local().remote_prefix())->producer_snapshot.empty());
}

TEST_F(LocalTierTest, a_snapshot_whose_sync_has_failed_is_written_again) {
  Bytes batch = bench_.batch(2);
  ASSERT_TRUE(log_->append_as_leader(batch, 3, now) && log_->roll(now));
  bench_.files.fail_when([&](auto operation, const std::string& path) {
    const bool fails = operation == io::MemoryFileSystem::Operation::sync && path == snapshot_at(8);
    return fails ? std::optional(ENOSPC) : std::nullopt;
  });
  ASSERT_FALSE(log_->local().begin_snapshot(8).run());
  bench_.files.fail_when(nullptr);
  const Bytes synced = log_->local().begin_snapshot(8).run().value().bytes;
  log_.reset();
  bench_.files.crash();
  EXPECT_EQ(bench_.files.read_file(snapshot_at(8)).value_or(Bytes()), synced);
}

TEST_F(LocalTierTest, an_interrupted_full_truncation_leaves_no_first_segment_without_its_snapshot) {
  ASSERT_TRUE(log_->local().delete_below(2, now));
  bench_.files.fail_when([](auto /*operation*/, const std::string& path) {
    return path.contains(segment_file_name(2, log_suffix)) ? std::optional(EIO) : std::nullopt;
  });
  ASSERT_FALSE(log_->truncate_fully_and_start_at(9));
  bench_.files.fail_when(nullptr);
  EXPECT_TRUE(bench_.files.exists(bench_.path(segment_file_name(2, log_suffix))));
  EXPECT_TRUE(bench_.files.exists(snapshot_at(2)));
}

TEST_F(LocalTierTest, a_close_without_room_keeps_the_snapshot_of_the_remote_prefix) {
  ASSERT_TRUE(log_->local().delete_below(6, now) && log_->flush());
  bench_.files.fail_when([](auto operation, const std::string& path) {
    const bool fails = operation == io::MemoryFileSystem::Operation::write && path.ends_with(snapshot_suffix);
    return fails ? std::optional(ENOSPC) : std::nullopt;
  });
  EXPECT_TRUE(log_->close());
  bench_.files.fail_when(nullptr);
  crash_and_open();
  EXPECT_TRUE(knows_producer(*log_));
}

TEST_F(LocalTierTest, a_postponed_snapshot_does_not_overwrite_the_rebuilt_one) {
  Bytes batch = bench_.batch(2);
  ASSERT_TRUE(log_->append_as_leader(batch, 3, now));
  bench_.files.fail_when([&](auto operation, const std::string& path) {
    const bool fails = operation == io::MemoryFileSystem::Operation::write && path == snapshot_at(8);
    return fails ? std::optional(ENOSPC) : std::nullopt;
  });
  ASSERT_TRUE(log_->roll(now));
  ASSERT_TRUE(log_->local().store_snapshot(8, log_->local().begin_snapshot(8).run()->bytes));
  EXPECT_TRUE(log_->flush());
  EXPECT_FALSE(log_->local().begin_snapshot(8).run()->was_rebuilt);
  bench_.files.fail_when(nullptr);
}

TEST_F(LocalTierTest, a_close_replaces_a_damaged_snapshot_of_the_remote_prefix) {
  ASSERT_TRUE(log_->local().delete_below(6, now) && log_->flush());
  flip_bits(bench_.files, snapshot_at(6), 12, 1);
  ASSERT_TRUE(log_->close());
  log_.reset();
  log_ = bench_.open();
  EXPECT_TRUE(knows_producer(*log_));
}

TEST_F(LocalTierTest, a_synced_snapshot_passes_on_a_disk_that_refuses_every_write) {
  bench_.files.fail_when([](auto operation, const std::string& /*path*/) {
    return operation == io::MemoryFileSystem::Operation::write ? std::optional(ENOSPC) : std::nullopt;
  });
  EXPECT_FALSE(log_->local().begin_snapshot(6).run().value().was_rebuilt);
}

TEST_F(LocalTierTest, a_snapshot_whose_sync_has_failed_does_not_pass_while_the_disk_stays_full) {
  using Operation = io::MemoryFileSystem::Operation;
  Bytes batch = bench_.batch(2);
  ASSERT_TRUE(log_->append_as_leader(batch, 3, now) && log_->roll(now));
  log_->set_high_watermark(8);
  for (const Operation failing : {Operation::sync, Operation::write}) {
    bench_.files.fail_when([&](auto operation, const std::string& path) {
      return operation == failing && path == snapshot_at(8) ? std::optional(ENOSPC) : std::nullopt;
    });
    if (const auto snapshot = log_->local().begin_snapshot(8).run(); snapshot && !snapshot->was_rebuilt) {
      ASSERT_TRUE(log_->local().delete_below(8, now));
    }
  }
  bench_.files.fail_when(nullptr);
  ASSERT_TRUE(log_->flush());
  crash_and_open();
  EXPECT_TRUE(knows_producer(*log_)) << "local start " << log_->local().start_offset();
}

TEST_F(LocalTierTest, a_close_replaces_a_damaged_snapshot_of_the_remote_prefix_in_an_unchanged_log) {
  ASSERT_TRUE(log_->local().delete_below(6, now) && log_->close());
  bench_.options = {.clean_shutdown = true, .recovery_point = 6, .now = now};
  log_.reset();
  log_ = bench_.open();
  ASSERT_TRUE(knows_producer(*log_));
  flip_bits(bench_.files, snapshot_at(6), 12, 1);
  ASSERT_TRUE(log_->close());
  log_.reset();
  log_ = bench_.open();
  EXPECT_TRUE(knows_producer(*log_));
}

TEST_F(LocalTierTest, a_deletion_that_ends_between_a_segment_and_its_snapshot_leaves_no_damage) {
  bench_.files.fail_when([&](auto /*operation*/, const std::string& path) {
    return path.contains(segment_file_name(2, snapshot_suffix)) ? std::optional(EIO) : std::nullopt;
  });
  std::ignore = log_->local().delete_below(4, now);
  bench_.files.fail_when(nullptr);
  ASSERT_TRUE(bench_.files.exists(snapshot_at(2)));
  log_.reset();
  log_ = bench_.open();
  EXPECT_EQ(log_->local().start_offset(), 4);
  EXPECT_EQ(log_->log_start_offset(), 0);
  EXPECT_TRUE(log_->integrity().damaged_ranges().empty());
  EXPECT_TRUE(knows_producer(*log_));
  EXPECT_FALSE(bench_.files.exists(snapshot_at(2)));
}

}  // namespace local_tier_snapshot_test
}  // namespace castellan::log
