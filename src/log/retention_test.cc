// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <gtest/gtest.h>

#include "log/log_testing.h"
#include "log/segment.h"

namespace castellan::log {
namespace retention_test {

TEST_F(LogTest, retention_deletes_whole_segments_below_the_high_watermark_only) {
  bench_.config.segment_bytes = 500;
  bench_.config.retention_ms = 1000;
  auto log = bench_.open();
  for (int i = 0; i < 20; ++i) bench_.append(*log, 2, {}, 10'000 + i * 100);
  const size_t count = log->segments().count();
  EXPECT_EQ(*log->delete_old_segments(WallTime{1'000'000}), 0);
  log->set_high_watermark(20);
  const int deleted = *log->delete_old_segments(WallTime{1'000'000});
  EXPECT_GT(deleted, 0);
  EXPECT_LE(log->log_start_offset(), 20);
  EXPECT_EQ(log->segments().count(), count - static_cast<size_t>(deleted));
  EXPECT_EQ(log->read(0, 10, 40, true).error().code, ErrorCode::OFFSET_OUT_OF_RANGE);
  // Files wait for the delay.
  log->folder().remove_deleted_files(WallTime{1'000'000 + 59'999});
  EXPECT_TRUE(bench_.files.exists(bench_.path(segment_file_name(0, ".log.deleted"))));
  log->folder().remove_deleted_files(WallTime{1'000'000 + 60'000});
  EXPECT_FALSE(bench_.files.exists(bench_.path(segment_file_name(0, ".log.deleted"))));
  // All of it: the active segment is rolled first.
  log->set_high_watermark(40);
  EXPECT_GT(*log->delete_old_segments(WallTime{1'000'000}), 0);
  EXPECT_EQ(log->log_start_offset(), 40);
  EXPECT_EQ(log->log_end_offset(), 40);
  EXPECT_EQ(bench_.append(*log, 1).first_offset, 40);
}

TEST_F(LogTest, retention_by_size_keeps_at_least_that_much) {
  bench_.config.segment_bytes = 500;
  bench_.config.retention_bytes = 1500;
  bench_.config.retention_ms = -1;
  auto log = bench_.open();
  for (int i = 0; i < 40; ++i) bench_.append(*log, 2);
  log->set_high_watermark(80);
  EXPECT_GT(*log->delete_old_segments(WallTime{1}), 0);
  EXPECT_GE(log->segments().bytes(), 1500u);
  EXPECT_LT(log->segments().bytes(), 2000u);
}

TEST_F(LogTest, the_log_start_moves_forward_and_hides_what_is_below) {
  bench_.config.segment_bytes = 500;
  auto log = bench_.open();
  for (int i = 0; i < 20; ++i) bench_.append(*log, 2);
  EXPECT_EQ(log->advance_log_start(5).error().code, ErrorCode::OFFSET_OUT_OF_RANGE);
  log->set_high_watermark(40);
  ASSERT_TRUE(log->advance_log_start(25).has_value());
  ASSERT_TRUE(log->advance_log_start(5).has_value());
  EXPECT_EQ(log->log_start_offset(), 25);
  EXPECT_EQ(log->read(24, 10, 40, true).error().code, ErrorCode::OFFSET_OUT_OF_RANGE);
  EXPECT_EQ(bench_.offsets(*log->read(25, 10, 40, true)), (std::vector<int64_t>{24}));
  bench_.config.cleanup_delete = false;
  log->set_config(bench_.config);
  EXPECT_GT(*log->delete_old_segments(WallTime{1}), 0);
  EXPECT_EQ(log->log_start_offset(), 25);
}

TEST_F(LogTest, a_read_keeps_its_file_when_the_segment_goes) {
  bench_.config.segment_bytes = 300;
  auto log = bench_.open();
  for (int i = 0; i < 10; ++i) bench_.append(*log, 2);
  const auto data = log->read(0, 1 << 20, 20, true);
  log->set_high_watermark(20);
  ASSERT_TRUE(log->truncate_fully_and_start_at(50).has_value());
  EXPECT_FALSE(bench_.offsets(*data).empty());
}

TEST_F(LogTest, a_timestamp_in_the_future_keeps_its_segment_with_a_warning_but_not_against_local_retention) {
  bench_.config.retention_ms = 1000;
  bench_.files.set_time(10'000);
  auto log = bench_.open();
  bench_.append(*log, 2, {}, 500'000);
  log->set_high_watermark(2);
  const auto warns_at = [&](int64_t now) {
    log->folder().take_notices();
    EXPECT_EQ(*log->delete_old_segments(WallTime{now}), 0);
    return std::ranges::any_of(log->folder().take_notices(), [](const Notice& one) { return one.text.contains("in the future"); });
  };
  EXPECT_FALSE(warns_at(11'000));
  EXPECT_EQ(*log->local().expired_end(WallTime{11'000}, 1000, -1), 0);
  EXPECT_TRUE(warns_at(11'001));
  EXPECT_EQ(*log->local().expired_end(WallTime{11'001}, 1000, -1), 2);
  EXPECT_FALSE(warns_at(500'500));
}

}  // namespace retention_test
}  // namespace castellan::log
