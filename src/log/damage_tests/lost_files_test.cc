// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a log makes of files that are gone or cannot be written, and what salvage makes of damage.

#include <gtest/gtest.h>

#include "log/integrity/repair.h"
#include "log/integrity/salvage.h"
#include "log/lost_files_testing.h"
#include "log/segment.h"
#include "protocol/record/builder.h"
#include "protocol/record/control.h"

namespace castellan::log {
namespace lost_files_test {

using Operation = io::MemoryFileSystem::Operation;

TEST_F(LostFiles, offsets_go_on_where_the_other_files_tell_the_end) {
  fill();
  for (const int64_t base : {0, 2, 4}) remove(base, {log_suffix});
  bench_.options.only_replica = bench_.options.had_records = true;
  const auto log = bench_.open();
  EXPECT_EQ(log->log_end_offset(), 4);  // nothing was written about the active segment's end
  EXPECT_TRUE(errors_of(*log).contains("none of its segment files"));
}

TEST_F(LostFiles, an_only_replica_keeps_the_aborts_of_a_lost_segment) {
  bench_.options.only_replica = true;
  {
    const auto log = bench_.open();
    bench_.append(*log, 1);
    Bytes first = bench_.batch(1, {.producer_id = 7, .producer_epoch = 0, .transactional = true});
    Bytes marker = record::end_transaction_batch(1000, 7, 0, {.commit = false});
    for (Bytes* batch : {&first, &marker}) {
      record::set_base_offset(*batch, log->log_end_offset());
      record::set_leader_epoch(*batch, 0);
      ASSERT_TRUE(log->append_as_follower(*batch, WallTime{1000}));
    }
    for (int i = 0; i < 3; ++i) bench_.append(*log, 1);
    ASSERT_TRUE(log->flush());
  }
  remove(2, {log_suffix});
  const auto log = bench_.open();
  EXPECT_EQ(log->integrity().damaged_ranges().size(), 1U);
  EXPECT_TRUE(bench_.files.exists(bench_.path(segment_file_name(2, transaction_index_suffix))));
}

TEST_F(LostFiles, a_lost_first_segment_is_named_and_one_that_retention_took_is_not) {
  fill();
  {
    const auto log = bench_.open();
    log->set_high_watermark(6);
    ASSERT_TRUE(log->advance_log_start(2));
    ASSERT_EQ(log->delete_old_segments(WallTime{1000}), 1);
    log->folder().remove_deleted_files(WallTime{1'000'000});
  }
  EXPECT_EQ(errors_of(*bench_.open()), "");
  remove(2, {log_suffix, index_suffix, time_index_suffix, snapshot_suffix});
  EXPECT_TRUE(errors_of(*bench_.open()).contains("offsets 2 to 3 are missing"));
}

TEST_F(LostFiles, what_retention_took_on_a_full_disk_is_not_missing_after_a_crash) {
  fill();
  bench_.files.fail_when([](Operation operation, const std::string& /*path*/) {
    return operation == Operation::write ? std::optional(ENOSPC) : std::nullopt;
  });
  {
    const auto log = bench_.open();
    log->set_high_watermark(6);
    ASSERT_TRUE(log->advance_log_start(2));
    ASSERT_EQ(log->delete_old_segments(WallTime{1000}), 1);
    log->folder().remove_deleted_files(WallTime{1'000'000});
  }
  EXPECT_EQ(errors_of(*bench_.open()), "");
  bench_.files.fail_when(nullptr);
  EXPECT_EQ(bench_.open()->log_start_offset(), 2);
  remove(2, {log_suffix, index_suffix, time_index_suffix, snapshot_suffix});
  EXPECT_TRUE(errors_of(*bench_.open()).contains("offsets 2 to 3 are missing"));
}

TEST_F(LostFiles, a_repair_that_brings_a_producers_last_batch_back_brings_its_sequence_back) {
  {
    const auto log = bench_.open();
    bench_.append(*log, 1);
    bench_.append(*log, 1, {.producer_id = 7, .producer_epoch = 0, .base_sequence = 0});
    for (int i = 0; i < 4; ++i) bench_.append(*log, 1);
    ASSERT_TRUE(log->flush());
  }
  const Bytes intact = *bench_.files.read_file(bench_.path(segment_file_name(0, log_suffix)));
  flip_last_byte_of(0);
  for (const int64_t base : {2, 4}) remove(base, {snapshot_suffix});
  auto log = bench_.open();
  ASSERT_EQ(log->producers().find(7), nullptr);
  ASSERT_TRUE(log->close());
  const auto task = *RepairTask::begin(*log, log->integrity().damaged_ranges().at(0), WallTime{1000});
  ASSERT_TRUE(task->scan() && task->add(BytesView(intact).subspan(intact.size() / 2), true) && task->finish());
  log.reset();
  ASSERT_TRUE(task->install());
  bench_.options = {.clean_shutdown = true, .recovery_point = 6, .high_watermark = 6, .now = WallTime{1000}};
  EXPECT_NE(bench_.open()->producers().find(7), nullptr);
}

TEST_F(LostFiles, the_segments_of_a_copy_of_a_compacted_log_meet) {
  const auto log = bench_.open();
  for (const int64_t offset : {0, 10, 20, 30, 40, 41}) {
    record::BatchBuilder builder({.base_offset = offset, .leader_epoch = 0});
    builder.append(1000, as_bytes("key"), as_bytes("value"));
    ASSERT_TRUE(log->append_as_follower(builder.finish(), WallTime{1000}));
  }
  ASSERT_EQ(log->segments().count(), 3U);
  EXPECT_EQ(bench_.open()->log_end_offset(), 42);
}

TEST_F(LostFiles, salvage_gives_up_a_gap_and_only_when_it_is_told_to) {
  fill();
  remove(2, {log_suffix});
  const std::string folder = bench_.open()->folder().directory();
  for (const bool apply : {false, true})
    ASSERT_EQ(salvage(bench_.files, folder, bench_.options, apply)->damage.size(), 1U);
  EXPECT_TRUE(bench_.open()->integrity().damaged_ranges().empty());
}

TEST_F(LostFiles, a_reader_of_a_log_that_lost_its_last_segment_reaches_the_end) {
  fill();
  remove(4, {log_suffix});
  bench_.options.known_end = 6;
  const auto log = bench_.open();
  bench_.options.known_end = 0;
  const auto follower = bench_.open("copy-0");
  for (const Bytes& batch : bench_.read_all(*log)) ASSERT_TRUE(follower->append_as_follower(batch, WallTime{1000}));
  EXPECT_EQ(follower->log_end_offset(), 6);
  EXPECT_EQ(bench_.records(*follower).size(), 4U);
}

TEST_F(LostFiles, a_search_by_time_reports_a_segment_that_was_shortened_while_in_use) {
  const auto log = bench_.open();
  bench_.append(*log, 1);
  const Segment& active = log->segments().active();
  ASSERT_TRUE(bench_.files.open(active.path(), io::OpenMode::read_write).value()->truncate(active.size() - 1));
  const auto found = offset_for_timestamp(*log, 0);
  ASSERT_FALSE(found);
  EXPECT_EQ(found.error().cause, Cause::not_found);
}

TEST_F(LostFiles, a_later_epoch_replaces_one_without_records_at_the_same_offset) {
  {
    const auto log = bench_.open();
    bench_.append(*log, 1);
    ASSERT_TRUE(log->epoch_file().assign(1, log->log_end_offset()) && log->flush());
    Bytes batch = bench_.batch(1);
    ASSERT_TRUE(log->append_as_leader(batch, 2, WallTime{1000}));
  }
  EXPECT_EQ(bench_.open()->leader_epochs().epoch_for_offset(1), 2);
}

// The real file system says so when the descriptor that it got is above the partitions' share.
TEST_F(LostFiles, an_append_that_fails_after_a_roll_beyond_a_gap_leaves_the_end_in_the_new_segment) {
  constexpr int64_t far = int64_t{1} << 32;
  const auto log = bench_.open();
  bench_.append(*log, 1);
  const auto batch_at = [](int64_t offset) {
    record::BatchBuilder builder({.base_offset = offset});
    builder.append(1000, std::nullopt, Bytes(200));
    return builder.finish();
  };
  bench_.files.fail_when([](Operation operation, const std::string& path) {
    return operation == Operation::write && path.ends_with(log_suffix) ? std::optional(ENOSPC) : std::nullopt;
  });
  EXPECT_FALSE(log->append_as_follower(batch_at(far), WallTime{1000}));
  bench_.files.fail_when(nullptr);
  EXPECT_EQ(log->log_end_offset(), far);
  EXPECT_FALSE(log->append_as_follower(batch_at(1), WallTime{1000}));
  EXPECT_TRUE(log->append_as_follower(batch_at(far), WallTime{1000}));
}

TEST_F(LostFiles, a_roll_whose_file_was_made_before_the_open_failed_leaves_no_segment) {
  const auto log = bench_.open();
  bench_.append(*log, 1);
  const std::string next = bench_.path(segment_file_name(1, log_suffix));
  ASSERT_TRUE(bench_.files.open(next, io::OpenMode::create));
  bench_.files.fail_when([&](Operation operation, const std::string& path) {
    return operation == Operation::open && path == next ? std::optional(EMFILE) : std::nullopt;
  });
  EXPECT_FALSE(log->roll(WallTime{1000}));
  bench_.files.fail_when(nullptr);
  bench_.append(*log, 1);
  EXPECT_EQ(bench_.records(*bench_.open()).size(), 2U);
}

TEST_F(LostFiles, after_a_failed_sync_the_recovery_point_moves_only_over_bytes_that_were_written_again) {
  auto log = bench_.open();
  bench_.append(*log, 1);
  bench_.files.fail_when([](Operation operation, const std::string& /*path*/) {
    return operation == Operation::sync ? std::optional(ENOSPC) : std::nullopt;
  });
  EXPECT_FALSE(log->flush());
  bench_.files.fail_when(nullptr);
  EXPECT_FALSE(log->flush());
  EXPECT_EQ(log->recovery_point(), 0);
  bench_.options = log->recovery_options(WallTime{1000});
  log = bench_.open();
  EXPECT_EQ(log->recovery_point(), 1);
  log.reset();
  bench_.files.crash();
  EXPECT_EQ(bench_.records(*bench_.open()).size(), 1U);
}

TEST_F(LostFiles, one_scan_finds_the_earlier_batches_of_all_producers) {
  bench_.config.segment_bytes = 1 << 20;
  const auto of = [](int64_t producer, int32_t sequence) {
    return record::BatchOptions{.producer_id = producer, .producer_epoch = 0, .base_sequence = sequence};
  };
  auto log = bench_.open();
  for (int i = 0; i < 30; ++i) bench_.append(*log, 1, of(i % 10, i / 10));
  ASSERT_TRUE(log->close());
  bench_.options.clean_shutdown = true;
  log = bench_.open();
  EXPECT_TRUE(bench_.append(*log, 1, of(0, 0)).duplicate);
  bench_.files.fail_when([](Operation operation, const std::string& /*path*/) {
    return operation == Operation::read ? std::optional(EIO) : std::nullopt;
  });
  for (int producer = 1; producer < 10; ++producer)
    EXPECT_EQ(bench_.append(*log, 1, of(producer, 1)).first_offset, 10 + producer);
}

TEST_F(LostFiles, salvage_gives_up_the_damaged_batch_only_when_told_and_keeps_its_bytes) {
  fill();
  flip_last_byte_of(2);
  ASSERT_EQ(salvage(bench_.files, bench_.directory, bench_.options, false)->damage.size(), 1U);
  const auto damage = salvage(bench_.files, bench_.directory, bench_.options, true)->damage;
  ASSERT_EQ(damage.size(), 1U);
  EXPECT_EQ(bench_.files.read_file(damaged_bytes_path(damage[0]))->size(), bench_.batch(1).size());
  bench_.files.crash();
  const auto log = bench_.open();
  EXPECT_TRUE(log->integrity().damaged_ranges().empty());
  EXPECT_EQ(bench_.records(*log).size(), 5U);
  EXPECT_EQ(log->log_end_offset(), 6);
}

TEST_F(LostFiles, a_transaction_stays_aborted_when_its_marker_is_damaged_and_salvaged) {
  {
    const auto log = bench_.open();
    bench_.append(*log, 1, {.producer_id = 7, .producer_epoch = 0, .base_sequence = 0, .transactional = true});
    Bytes marker = record::end_transaction_batch(1000, 7, 0, {false, 0});
    ASSERT_TRUE(log->append_as_leader(marker, 0, WallTime{1000}, AppendOrigin::coordinator));
    bench_.append(*log, 1);
    ASSERT_TRUE(log->flush());
  }
  flip_last_byte_of(0);
  ASSERT_EQ(salvage(bench_.files, bench_.directory, bench_.options, true)->damage.size(), 1U);
  const auto log = bench_.open();
  log->set_high_watermark(3);
  EXPECT_EQ(log->last_stable_offset(), 3);
  EXPECT_EQ(log->aborted_transactions(0, *log->read(0, 1000, 3, true))->size(), 1U);
}

TEST_F(LostFiles, a_repair_that_brings_a_marker_back_corrects_what_recovery_made_of_its_absence) {
  Bytes marker = record::end_transaction_batch(1000, 7, 0, {false, 0});
  {
    const auto log = bench_.open();
    bench_.append(*log, 1, {.producer_id = 7, .producer_epoch = 0, .base_sequence = 0, .transactional = true});
    ASSERT_TRUE(log->append_as_leader(marker, 0, WallTime{1000}, AppendOrigin::coordinator));
    for (int i = 0; i < 4; ++i) bench_.append(*log, 1);
    ASSERT_TRUE(log->flush());
  }
  flip_last_byte_of(0);
  remove(0, {transaction_index_suffix});
  auto log = bench_.open();
  ASSERT_EQ(log->producers().first_undecided_offset(), 0);
  ASSERT_TRUE(log->close());
  const auto task = *RepairTask::begin(*log, log->integrity().damaged_ranges().at(0), WallTime{1000});
  ASSERT_TRUE(task->scan());
  Bytes of_other_epoch = marker;
  record::set_leader_epoch(of_other_epoch, 3);
  EXPECT_EQ(task->add(of_other_epoch, true).error().code, ErrorCode::INVALID_RECORD);
  ASSERT_TRUE(task->add(marker, true) && task->finish() && task->is_current(*log));
  log.reset();
  ASSERT_TRUE(task->install());
  bench_.options = {.clean_shutdown = true, .recovery_point = 6, .high_watermark = 6, .now = WallTime{1000}};
  log = bench_.open();
  EXPECT_EQ(log->last_stable_offset(), 6);
  EXPECT_EQ(log->aborted_transactions(0, *log->read(0, 1000, 6, true))->size(), 1U);
  EXPECT_FALSE(bench_.files.exists(bench_.path(segment_file_name(0, rescan_suffix))));
}

TEST_F(LostFiles, a_wrong_offset_in_a_header_after_a_clean_shutdown_costs_that_batch_alone) {
  bench_.config.segment_bytes = 1 << 20;
  // The last offset delta of a middle batch and of the last one; the base offset of the last one.
  for (const auto& [batch, byte] : {std::pair(2, 25), std::pair(5, 25), std::pair(5, 6)}) {
    const std::string name = fmt::format("t{}-{}", batch, byte);
    bench_.options = {.now = WallTime{1000}};
    auto log = bench_.open(name);
    for (int i = 0; i < 6; ++i) bench_.append(*log, 1);
    ASSERT_TRUE(log->close());
    const auto file = *bench_.files.open(io::join(log->folder().directory(), segment_file_name(0, log_suffix)),
                                         io::OpenMode::read_write);
    ASSERT_TRUE(file->write_at(batch * bench_.batch(1).size() + byte, Bytes{1}));
    bench_.options = {.clean_shutdown = true, .recovery_point = 6, .now = WallTime{1000}};
    log = bench_.open(name);
    EXPECT_EQ(log->log_end_offset(), 6) << name;
    ASSERT_EQ(log->integrity().damaged_ranges().size(), 1U) << name;
    EXPECT_EQ(log->integrity().damaged_ranges()[0].first_offset, batch) << name;
    EXPECT_EQ(log->integrity().damaged_ranges()[0].end_offset, batch + 1) << name;
  }
}

TEST_F(LostFiles, lost_segments_of_a_compacted_log_are_left_to_the_repair_and_the_log_start_stays) {
  fill();
  remove(0, {log_suffix, index_suffix, time_index_suffix});
  remove(2, {log_suffix});
  bench_.config.cleanup_compact = true;
  const auto log = bench_.open();
  EXPECT_EQ(log->log_start_offset(), 0);
  ASSERT_EQ(log->integrity().damaged_ranges().size(), 2U);
  EXPECT_EQ(log->integrity().damaged_ranges()[1].first_offset, 2);
  EXPECT_EQ(log->integrity().damaged_ranges()[1].end_offset, 4);
}

}  // namespace lost_files_test
}  // namespace castellan::log
