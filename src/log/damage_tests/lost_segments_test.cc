// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A lost segment is found, whatever happens to the log before a replica can repair it.

#include <gtest/gtest.h>

#include "log/integrity/salvage.h"
#include "log/lost_files_testing.h"

namespace castellan::log {
namespace lost_segments_test {

// Offsets 0 to 5 in three segments of a compacted log, after a clean shutdown.
class LostSegment : public LostFiles {
 protected:
  void fill_and_close() {
    bench_.config.cleanup_compact = true;
    fill();
    ASSERT_TRUE(bench_.open()->close());
    bench_.options = {.clean_shutdown = true, .recovery_point = 6, .high_watermark = 6, .now = WallTime{1000}};
  }
};

TEST_F(LostSegment, is_found_after_an_open_that_failed_at_any_step) {
  for (int failing = 0, operations = 1; failing < operations; ++failing) {
    bench_.options = {.now = WallTime{1000}};
    ASSERT_TRUE(bench_.files.remove_all(bench_.open()->folder().directory()));
    fill_and_close();
    remove(2, {log_suffix});
    operations = 0;
    bench_.files.fail_when([&](auto /*operation*/, const std::string& /*path*/) {
      return operations++ >= failing ? std::optional(EMFILE) : std::nullopt;
    });
    const bool opened = Log::open(bench_.files, bench_.directory, bench_.config, bench_.options).has_value();
    bench_.files.fail_when(nullptr);
    EXPECT_FALSE(bench_.open()->integrity().damaged_ranges().empty()) << "operation " << failing;
    if (!opened) ++operations;
  }
}

TEST_F(LostSegment, is_found_after_a_kill_whichever_file_the_open_before_could_not_open) {
  for (const bool keeps_indexes : {true, false}) {
    for (int good_opens = 0; good_opens < 40; ++good_opens) {
      ASSERT_TRUE(bench_.files.remove_all(bench_.directory));
      bench_.options = {.now = WallTime{1000}};
      fill_and_close();
      remove(0, {log_suffix});
      if (keeps_indexes) remove(2, {log_suffix});
      else remove(0, {index_suffix, time_index_suffix});
      bench_.files.fail_when([left = good_opens](auto operation, const std::string& /*path*/) mutable {
        return operation == io::MemoryFileSystem::Operation::open && left-- <= 0 ? std::optional(EMFILE) : std::nullopt;
      });
      std::ignore = Log::open(bench_.files, bench_.directory, bench_.config, bench_.options);
      bench_.files.fail_when(nullptr);
      bench_.options.clean_shutdown = false;
      const auto log = bench_.open();
      int64_t missing = 0;
      for (const DamagedRange& range : log->integrity().damaged_ranges())
        missing += range.end_offset - range.first_offset;
      EXPECT_EQ(missing, keeps_indexes ? 4 : 2) << good_opens;
    }
  }
}

TEST_F(LostSegment, is_found_without_any_other_trace_at_every_start) {
  for (const bool is_compacted : {false, true}) {
    ASSERT_TRUE(bench_.files.remove_all(bench_.directory));
    bench_.options = {.now = WallTime{1000}};
    fill_and_close();
    bench_.config.cleanup_compact = is_compacted;
    remove(2, {log_suffix, index_suffix, time_index_suffix, snapshot_suffix});
    for (const bool is_clean : {true, false, true}) {
      bench_.options.clean_shutdown = is_clean;
      const auto log = bench_.open();
      ASSERT_EQ(log->integrity().damaged_ranges().size(), 1U);
      EXPECT_TRUE(log->integrity().damaged_ranges()[0].is_gap());
      EXPECT_EQ(log->integrity().damaged_ranges()[0].first_offset, 2);
      EXPECT_EQ(log->integrity().damaged_ranges()[0].end_offset, 4);
      EXPECT_EQ(log->log_end_offset(), 6);
    }
  }
}

TEST_F(LostSegment, is_reported_once_by_the_only_replica) {
  for (const bool keeps_file : {false, true}) {
    ASSERT_TRUE(bench_.files.remove_all(bench_.directory));
    bench_.options = {.now = WallTime{1000}};
    fill_and_close();
    remove(2, {log_suffix});
    ASSERT_TRUE(!keeps_file || bench_.files.open(bench_.path(segment_file_name(2, log_suffix)), io::OpenMode::create));
    bench_.options.only_replica = true;
    auto log = bench_.open();
    EXPECT_TRUE(errors_of(*log).contains("offsets 2 to 3 are missing"));
    EXPECT_TRUE(log->integrity().damaged_ranges().empty());
    EXPECT_EQ(bench_.records(*log).size(), 4U);
    EXPECT_EQ(errors_of(*bench_.open()), "");
  }
}

TEST_F(LostSegment, is_no_longer_damage_when_the_operator_brings_the_file_back) {
  fill_and_close();
  const std::string path = bench_.path(segment_file_name(2, log_suffix));
  const Bytes intact = bench_.files.read_file(path).value();
  remove(2, {log_suffix});
  ASSERT_TRUE(bench_.open()->close());
  ASSERT_TRUE(bench_.files.replace_file(path, intact));
  const auto log = bench_.open();
  EXPECT_TRUE(log->integrity().damaged_ranges().empty());
  EXPECT_EQ(bench_.records(*log).size(), 6U);
}

TEST_F(LostSegment, is_listed_by_salvage_and_found_afterwards) {
  fill_and_close();
  remove(2, {log_suffix});
  EXPECT_EQ(salvage(bench_.files, bench_.directory, bench_.options, false)->damage.size(), 1U);
  EXPECT_EQ(bench_.open()->integrity().damaged_ranges().size(), 1U);
}

TEST_F(LostSegment, is_found_beside_deleted_files_that_a_clean_shutdown_has_left) {
  fill_and_close();
  remove(0, {log_suffix});
  ASSERT_TRUE(bench_.files.open(bench_.path(segment_file_name(3, ".log.deleted")), io::OpenMode::create));
  const auto log = bench_.open();
  EXPECT_EQ(log->log_start_offset(), 0);
  EXPECT_EQ(log->integrity().damaged_ranges().size(), 1U);
}

TEST_F(LostSegment, a_read_from_a_compaction_gap_does_not_skip_the_damage_behind_it) {
  fill_and_close();
  const auto open = [&](int64_t base) {
    return *bench_.files.open(bench_.path(segment_file_name(base, log_suffix)), io::OpenMode::read_write);
  };
  ASSERT_TRUE(open(0)->truncate(bench_.batch(1).size()) && open(2)->write_at(record::header::magic, Bytes{7}));
  const auto read = bench_.open()->read(1, 1000, 6, true);
  ASSERT_FALSE(read);
  EXPECT_EQ(read.error().code, ErrorCode::CORRUPT_MESSAGE);
}

TEST_F(LostSegment, an_index_whose_rebuild_fails_or_is_cancelled_is_rebuilt_on_its_first_use) {
  fill_and_close();
  for (const bool cancelled : {false, true}) {
    remove(2, {time_index_suffix});
    const auto log = bench_.open();
    bench_.files.fail_when([&](auto /*operation*/, const std::string& /*path*/) {
      EXPECT_FALSE(cancelled);
      return std::optional(EMFILE);
    });
    log->segments().rebuild_missing_indexes(4096, cancelled);
    bench_.files.fail_when(nullptr);
    EXPECT_EQ(log->read(3, 1000, 6, true)->position, bench_.batch(1).size());
    EXPECT_TRUE(bench_.files.exists(bench_.path(segment_file_name(2, time_index_suffix))));
  }
}

TEST_F(LostSegment, a_truncation_that_removes_a_batch_with_a_wrong_offset_ends_before_its_real_offset) {
  fill_and_close();
  const auto file = *bench_.files.open(bench_.path(segment_file_name(4, log_suffix)), io::OpenMode::read_write);
  ASSERT_TRUE(file->write_at(bench_.batch(1).size() + 6, Bytes{1}));
  bench_.options.recovery_point = 0;  // it would expose the offset
  const auto log = bench_.open();
  ASSERT_EQ(log->log_end_offset(), 262);
  ASSERT_TRUE(log->truncate_to(6));
  EXPECT_EQ(log->log_end_offset(), 5);
}

TEST_F(LostFiles, a_damaged_length_in_a_segment_that_this_process_has_sealed_fails_the_read) {
  const auto log = bench_.open();
  for (int i = 0; i < 3; ++i) bench_.append(*log, 1);
  const auto file = bench_.files.open(bench_.path(segment_file_name(0, log_suffix)), io::OpenMode::read_write).value();
  ASSERT_TRUE(file->write_at(record::header::length, Bytes(4)));
  const auto read = log->read(0, 1000, 3, true);
  ASSERT_FALSE(read);
  EXPECT_EQ(read.error().code, ErrorCode::CORRUPT_MESSAGE);
}

}  // namespace lost_segments_test
}  // namespace castellan::log
