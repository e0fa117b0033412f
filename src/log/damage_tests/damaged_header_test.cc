// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Look-ups and appends that meet a damaged batch header.

#include <gtest/gtest.h>

#include "log/log_testing.h"
#include "log/segment.h"

namespace castellan::log {
namespace damaged_header_test {

class DamagedHeader : public LogTest {
 protected:
  void SetUp() override {
    bench_.config.index_interval_bytes = 1;
    log_ = bench_.open();
    for (int i = 0; i < 10; ++i) bench_.append(*log_, 1, {}, 4096 + i);
  }
  void overwrite(size_t batch, size_t byte, uint8_t value) {
    const auto file = *bench_.files.open(bench_.path(segment_file_name(0, log_suffix)), io::OpenMode::read_write);
    ASSERT_TRUE(file->write_at(batch * bench_.batch(1).size() + byte, Bytes{value}));
  }
  void restart() {
    ASSERT_TRUE(log_->close());
    bench_.options = {.clean_shutdown = true, .recovery_point = 10, .now = WallTime{1000}};
    log_ = bench_.open();
  }
  // It returns the offset, -1 if there is none, or minus the error code.
  int64_t search(int64_t timestamp, int64_t limit = INT64_MAX) {
    const auto found = offset_for_timestamp(*log_, timestamp, limit);
    if (!found) return -static_cast<int64_t>(found.error().code);
    return *found ? (*found)->offset : -1;
  }

  static constexpr int64_t corrupt = -static_cast<int64_t>(ErrorCode::CORRUPT_MESSAGE);
  std::unique_ptr<Log> log_;
};

TEST_F(DamagedHeader, a_read_does_not_pass_over_a_lowered_offset_at_an_index_entry) {
  restart();
  overwrite(5, 7, 4);
  const auto damaged = log_->read(5, 1 << 20, 10, true);
  ASSERT_FALSE(damaged);
  EXPECT_EQ(damaged.error().code, ErrorCode::CORRUPT_MESSAGE);
  for (const int64_t offset : {4, 6})
    EXPECT_EQ(bench_.offsets(log_->read(offset, 1, 10, true).value()), std::vector{offset});
}

TEST_F(DamagedHeader, a_scan_from_an_index_entry_does_not_blame_its_first_batch_for_a_lowered_offset) {
  ASSERT_TRUE(log_->roll(WallTime{1000}));
  for (const int64_t batch : {5, 9}) {
    overwrite(batch, 7, 0);
    Segment& segment = *log_->segments().begin()->second;
    const auto file = segment.file().value();
    SegmentScanner scanner = segment.scan(*file, (batch - 1) * bench_.batch(1).size(), ScanDepth::headers);
    std::vector<int64_t> offsets;
    ASSERT_TRUE(scanner.for_each([&](const record::BatchView& one) { offsets.push_back(one.base_offset()); }));
    EXPECT_EQ(offsets, batch == 5 ? (std::vector<int64_t>{4, 6, 7, 8, 9}) : std::vector<int64_t>{8});
    ASSERT_EQ(scanner.bad().size(), 1U);
    EXPECT_EQ(scanner.bad()[0].next_offset, batch);
  }
}

TEST_F(DamagedHeader, a_raised_offset_is_blamed_although_a_later_gap_has_room_for_it) {
  Bytes behind_gap = bench_.batch(1);
  record::set_base_offset(behind_gap, 11);
  ASSERT_TRUE(log_->append_as_follower(behind_gap, WallTime{1000}));
  overwrite(8, 7, 9);
  ASSERT_TRUE(log_->integrity().verify_now(log_->segments().begin()));
  ASSERT_EQ(log_->integrity().damaged_ranges().size(), 1U);
  EXPECT_EQ(log_->integrity().damaged_ranges()[0].position, 8 * behind_gap.size());
}

TEST_F(DamagedHeader, a_lowered_offset_in_the_last_batch_gives_no_range_that_ends_before_it_begins) {
  restart();
  overwrite(9, 7, 0);
  std::ignore = offset_for_timestamp(*log_, 4096 + 9, 10);
  ASSERT_FALSE(log_->integrity().damaged_ranges().empty());
  for (const DamagedRange& range : log_->integrity().damaged_ranges()) EXPECT_GE(range.end_offset, 8) << range.text();
}

TEST_F(DamagedHeader, a_truncation_into_damage_shortens_its_range) {
  const size_t size = bench_.batch(1).size();
  for (const size_t batch : {4, 5, 6}) overwrite(batch, size - 1, 0x55);
  ASSERT_TRUE(log_->integrity().verify_now(log_->segments().begin()));
  ASSERT_TRUE(log_->truncate_to(6, WallTime{1000}));
  ASSERT_EQ(log_->integrity().damaged_ranges().size(), 1U);
  const DamagedRange& range = log_->integrity().damaged_ranges()[0];
  EXPECT_EQ(range.length, 2 * size);
  EXPECT_EQ(range.end_offset, 6);
  bench_.append(*log_, 1);
  EXPECT_EQ(bench_.offsets(log_->read(6, 1, 7, true).value()), std::vector<int64_t>{6});
}

TEST_F(DamagedHeader, a_truncation_of_damage_that_holds_the_log_start_keeps_its_range_without_bytes) {
  restart();
  for (const size_t batch : {4, 5, 6}) overwrite(batch, record::header::magic, 9);
  ASSERT_TRUE(log_->integrity().verify_now(log_->segments().begin()));
  log_->set_high_watermark(10);
  ASSERT_TRUE(log_->advance_log_start(5));
  ASSERT_TRUE(log_->truncate_to(5, WallTime{1000}));
  ASSERT_EQ(log_->integrity().damaged_ranges().size(), 1U);
  EXPECT_EQ(log_->integrity().damaged_ranges()[0].length, 0U);
  EXPECT_EQ(log_->integrity().damaged_ranges()[0].end_offset, 5);
}

TEST_F(DamagedHeader, a_search_by_time_does_not_pass_over_a_lowered_timestamp) {
  restart();
  overwrite(5, record::header::max_timestamp + 6, 0);
  EXPECT_EQ(search(4096 + 5), corrupt);
  ASSERT_EQ(log_->integrity().damaged_ranges().size(), 1U);
  EXPECT_EQ(log_->integrity().damaged_ranges()[0].first_offset, 5);
}

TEST_F(DamagedHeader, a_search_by_time_fails_only_at_damage_between_the_log_start_and_its_limit) {
  restart();
  for (const size_t batch : {5, 9}) overwrite(batch, record::header::magic, 9);
  EXPECT_EQ(search(4096 + 5), corrupt);
  EXPECT_EQ(search(4096 + 9), corrupt);
  EXPECT_EQ(search(4096 + 4), 4);
  EXPECT_EQ(search(4096 + 8), 8);
  EXPECT_EQ(search(4096 + 5, 5), -1);
  log_->set_high_watermark(10);
  ASSERT_TRUE(log_->advance_log_start(6));
  EXPECT_EQ(search(4096 + 5), 6);
}

TEST_F(DamagedHeader, a_search_by_time_does_not_pass_over_damage_before_an_older_record) {
  for (const int64_t timestamp : {5000, 100, 5001}) bench_.append(*log_, 1, {}, timestamp);
  overwrite(10, record::header::magic, 9);
  EXPECT_EQ(search(5000), corrupt);
}

TEST_F(DamagedHeader, a_search_by_time_does_not_pass_over_damage_that_a_rebuilt_index_omits) {
  ASSERT_TRUE(log_->roll(WallTime{1000}));
  overwrite(9, record::header::magic, 9);
  ASSERT_TRUE(log_->integrity().verify_now(log_->segments().begin()));
  ASSERT_TRUE(log_->segments().begin()->second->rebuild_indexes(1));
  EXPECT_EQ(search(4096 + 9), corrupt);
  bench_.append(*log_, 1, {}, 5000);
  EXPECT_EQ(search(4096 + 9), corrupt);
}

TEST_F(DamagedHeader, a_search_for_the_largest_timestamp_fails_if_its_batch_is_damaged) {
  bench_.append(*log_, 1, {}, 100);
  overwrite(9, record::header::length, 0x7f);
  // The segment remembers the places of its last batches until the restart.
  for (const bool restarts : {false, true}) {
    if (restarts) restart();
    const auto found = offset_of_max_timestamp(*log_);
    ASSERT_FALSE(found) << restarts;
    EXPECT_EQ(found.error().code, ErrorCode::CORRUPT_MESSAGE);
    EXPECT_EQ(log_->integrity().damaged_ranges().size(), 1U);
  }
}

TEST_F(DamagedHeader, a_search_for_the_largest_timestamp_returns_no_damaged_offset) {
  overwrite(9, 7, 1);
  EXPECT_FALSE(offset_of_max_timestamp(*log_));
  EXPECT_EQ(log_->integrity().damaged_ranges().size(), 1U);
}

TEST_F(DamagedHeader, the_scrub_finds_a_raised_offset_in_the_last_batch) {
  overwrite(9, 7, 11);
  while (auto task = log_->integrity().begin_scrub(1 << 20)) {
    task->run();
    ASSERT_TRUE(log_->integrity().finish_verify(*task));
  }
  ASSERT_EQ(log_->integrity().damaged_ranges().size(), 1U);
  EXPECT_EQ(log_->integrity().damaged_ranges()[0].first_offset, 9);
}

TEST_F(DamagedHeader, a_last_batch_behind_a_gap_is_truncated_after_a_crash_unless_the_log_is_compacted) {
  bench_.config.is_partition = true;
  overwrite(9, 7, 11);
  for (const bool is_compacted : {true, false}) {
    bench_.config.cleanup_compact = is_compacted;
    log_ = bench_.open();
    EXPECT_EQ(log_->log_end_offset(), is_compacted ? 12 : 9);
    EXPECT_TRUE(log_->integrity().damaged_ranges().empty());
  }
}

TEST_F(DamagedHeader, an_old_recovery_point_alone_does_not_make_a_gap_in_a_compacted_log_damage) {
  bench_.config.is_partition = bench_.config.cleanup_compact = true;
  Bytes batch = bench_.batch(1);
  record::set_base_offset(batch, 20);
  log_ = bench_.open();
  ASSERT_TRUE(log_->append_as_follower(batch, WallTime{1000}));
  ASSERT_TRUE(log_->close());
  bench_.options = {.clean_shutdown = true, .recovery_point = 15, .now = WallTime{1000}};
  log_ = bench_.open();
  EXPECT_TRUE(log_->integrity().damaged_ranges().empty());
  EXPECT_EQ(log_->log_end_offset(), 21);
}

TEST_F(DamagedHeader, an_append_ends_before_an_offset_that_does_not_fit_its_segment) {
  Bytes batches;
  for (const int64_t offset : {int64_t{10}, (int64_t{1} << 32) + 11}) {
    Bytes batch = bench_.batch(1);
    record::set_base_offset(batch, offset);
    batches.insert(batches.end(), batch.begin(), batch.end());
  }
  ASSERT_TRUE(log_->append_as_follower(batches, WallTime{1000}));
  EXPECT_EQ(log_->log_end_offset(), 11);
}

TEST_F(DamagedHeader, a_lowered_offset_behind_a_gap_does_not_take_the_place_of_the_intact_batch) {
  for (const int64_t offset : {12, 13, 14}) {
    Bytes batch = bench_.batch(1, {}, 5000 + offset);
    record::set_base_offset(batch, offset);
    ASSERT_TRUE(log_->append_as_follower(batch, WallTime{1000}));
  }
  overwrite(11, 7, 12);  // 13 becomes 12: one bit
  ASSERT_TRUE(log_->integrity().verify_now(log_->segments().begin()));
  ASSERT_EQ(log_->integrity().damaged_ranges().size(), 1U);
  const DamagedRange range = log_->integrity().damaged_ranges()[0];
  EXPECT_TRUE(range.overlaps(13, 14)) << range.text();
  log_.reset();
  log_ = bench_.open();
  for (const int64_t offset : {12, 13}) {
    const auto read = log_->read(offset, 1, 15, true);
    if (!read) continue;
    const Bytes bytes = read->load().value();
    EXPECT_EQ(record::BatchView(bytes).base_offset(), offset);
    EXPECT_EQ(record::BatchView(bytes).max_timestamp(), 5000 + offset);
  }
}

TEST_F(DamagedHeader, a_lowered_offset_between_gaps_does_not_take_the_place_of_the_intact_batch) {
  // The second offset of each log becomes 12, by one bit. Compaction has removed offsets 10 and 11.
  for (const std::vector<int64_t>& offsets : {std::vector<int64_t>{12, 13, 15}, {12, 14, 15}, {12, 28, 40}}) {
    LogBench bench;
    bench.config.is_partition = bench.config.cleanup_compact = true;
    auto log = bench.open();
    bench.append(*log, 10);
    for (const int64_t offset : offsets) {
      Bytes batch = bench.batch(1, {}, 5000 + offset);
      record::set_base_offset(batch, offset);
      ASSERT_TRUE(log->append_as_follower(batch, WallTime{1000}));
    }
    const int64_t end = log->log_end_offset();
    const uint64_t position = log->read(offsets[1], 1, end, true)->position;
    ASSERT_TRUE(log->close());
    const auto file = *bench.files.open(bench.path(segment_file_name(0, log_suffix)), io::OpenMode::read_write);
    ASSERT_TRUE(file->write_at(position + 7, Bytes{12}));
    bench.options = {.clean_shutdown = true, .recovery_point = end, .now = WallTime{1000}};
    log = bench.open();
    ASSERT_TRUE(log->integrity().verify_now(log->segments().begin()));
    const DamagedRange range = log->integrity().damaged_ranges().at(0);
    EXPECT_TRUE(range.overlaps(offsets[1], offsets[1] + 1)) << range.text();
    const auto read = log->read(12, 1, end, true);
    if (!read) continue;
    const Bytes bytes = read->load().value();
    EXPECT_EQ(record::BatchView(bytes).max_timestamp(), 5012) << "at offset " << record::BatchView(bytes).base_offset();
  }
}

}  // namespace damaged_header_test
}  // namespace castellan::log
