// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Segments that Apache Kafka wrote before 0.11 are served as they lie: what has formats 0 and 1 is neither damage nor a tear.

#include <gtest/gtest.h>

#include "log/log_testing.h"
#include "protocol/record/old_format_testing.h"

namespace castellan::log {
namespace old_format_test {

using record::old_compressed;
using record::old_message;

class OldFormatTest : public ::testing::Test {
 protected:
  void SetUp() override {
    add(old_message({.offset = 0, .magic = 0, .value = ""}));
    add(old_message({.offset = 1, .magic = 0, .value = "zero"}));
    add(old_message({.offset = 2, .value = "one", .timestamp = 5000}));
    add(old_compressed({.offset = 6, .timestamp = 6000}, record::Compression::gzip,
                       {old_message({.offset = 0, .value = "three", .timestamp = 5900}), old_message({.offset = 1, .value = "four", .timestamp = 6000}),
                        old_message({.offset = 3, .value = "six", .timestamp = 5950})}));
    add(old_message({.offset = 7, .value = std::string(9000, 'x'), .timestamp = 7000}));
    write();
  }
  void add(const Bytes& bytes) {
    positions_.push_back(content_.size());
    content_.insert(content_.end(), bytes.begin(), bytes.end());
  }
  void write() {
    ASSERT_TRUE(bench_.files.make_directories(bench_.directory).has_value());
    auto file = bench_.files.open(bench_.path("00000000000000000000.log"), io::OpenMode::create);
    ASSERT_TRUE(file.has_value() && (*file)->truncate(0).has_value() && (*file)->write_at(0, content_).has_value());
  }
  // The bytes that a reader gets who asks for one piece at `offset`.
  Bytes read(Log& log, int64_t offset) {
    auto data = log.read(offset, 1, log.log_end_offset(), true);
    EXPECT_TRUE(data.has_value()) << (data ? "" : data.error().message);
    return data ? data->load().value_or(Bytes{}) : Bytes{};
  }
  Bytes piece(size_t number) const {
    const auto begin = content_.begin() + static_cast<ptrdiff_t>(positions_[number]);
    const auto end = number + 1 < positions_.size() ? content_.begin() + static_cast<ptrdiff_t>(positions_[number + 1]) : content_.end();
    return Bytes(begin, end);
  }

  LogBench bench_;
  Bytes content_;
  std::vector<size_t> positions_;
};

TEST_F(OldFormatTest, is_served_byte_for_byte_and_the_log_goes_on_behind_it) {
  auto log = bench_.open();
  EXPECT_EQ(log->log_end_offset(), 8);
  EXPECT_TRUE(log->integrity().damaged_ranges().empty());
  EXPECT_EQ(read(*log, 0), piece(0));
  EXPECT_EQ(read(*log, 1), piece(1));
  EXPECT_EQ(read(*log, 2), piece(2));
  for (int64_t offset = 3; offset <= 6; ++offset) EXPECT_EQ(read(*log, offset), piece(3)) << offset;
  EXPECT_EQ(read(*log, 7), piece(4));
  EXPECT_EQ(bench_.append(*log, 2).first_offset, 8);
  const auto all = log->read(0, 1 << 20, log->log_end_offset(), true);
  ASSERT_TRUE(all.has_value());
  EXPECT_GT(all->length, content_.size());
  ASSERT_TRUE(log->close().has_value());

  bench_.options = {.clean_shutdown = true, .recovery_point = 10, .high_watermark = 10, .now = WallTime{7000}};
  log = bench_.open();
  EXPECT_EQ(log->log_end_offset(), 10);
  EXPECT_EQ(read(*log, 5), piece(3));
}

TEST_F(OldFormatTest, is_copied_by_a_follower_unless_it_is_damaged) {
  bench_.config.segment_bytes = 100;  // so that a segment begins with the compressed one
  auto copy = bench_.open("copy-0");
  Bytes damaged = piece(0);
  damaged.back() ^= 1;
  EXPECT_EQ(copy->append_as_follower(damaged, WallTime{7000}).error().code, ErrorCode::CORRUPT_MESSAGE);
  for (size_t number = 0; number < positions_.size(); ++number) ASSERT_TRUE(copy->append_as_follower(piece(number), WallTime{7000}, 1).has_value()) << number;
  for (const bool restarted : {false, true}) {
    EXPECT_EQ(copy->log_end_offset(), 8) << restarted;
    EXPECT_FALSE(copy->leader_epochs().latest());
    EXPECT_TRUE(copy->integrity().damaged_ranges().empty());
    for (int64_t offset = 3; offset <= 6; ++offset) EXPECT_EQ(read(*copy, offset), piece(3)) << offset;
    EXPECT_EQ(read(*copy, 7), piece(4));
    copy.reset();
    copy = bench_.open("copy-0");
  }
}

TEST_F(OldFormatTest, is_found_by_timestamp_record_by_record) {
  auto log = bench_.open();
  EXPECT_EQ(offset_for_timestamp(*log, 4000)->value().offset, 2);
  EXPECT_EQ(offset_for_timestamp(*log, 5001)->value(), (TimestampOffset{5900, 3, -1}));
  EXPECT_EQ(offset_for_timestamp(*log, 5901)->value(), (TimestampOffset{6000, 4, -1}));
  EXPECT_EQ(offset_of_max_timestamp(*log)->value().offset, 7);
  EXPECT_EQ(offset_for_timestamp(*log, 7001)->has_value(), false);
}

TEST_F(OldFormatTest, damage_is_found_by_its_checksum_and_what_follows_is_served) {
  content_[positions_[2] + 30] ^= 1;
  write();
  bench_.options = {.clean_shutdown = true, .recovery_point = 8, .high_watermark = 8, .now = WallTime{7000}};
  auto log = bench_.open();
  while (auto task = log->integrity().begin_verify(100)) {
    task->run();
    ASSERT_TRUE(log->integrity().finish_verify(*task).has_value());
  }
  ASSERT_EQ(log->integrity().damaged_ranges().size(), 1u);
  EXPECT_EQ(log->integrity().damaged_ranges()[0].position, positions_[2]);
  EXPECT_EQ(log->integrity().damaged_ranges()[0].length, positions_[3] - positions_[2]);
  EXPECT_EQ(read(*log, 1), piece(1));
  EXPECT_EQ(log->read(2, 100, 8, true).error().code, ErrorCode::CORRUPT_MESSAGE);
  EXPECT_EQ(read(*log, 7), piece(4));
}

TEST_F(OldFormatTest, a_torn_one_at_the_end_is_cut) {
  content_.resize(content_.size() - 1);
  write();
  auto log = bench_.open();
  EXPECT_EQ(log->log_end_offset(), 7);
  EXPECT_EQ(bench_.append(*log, 1).first_offset, 7);
}

}  // namespace old_format_test
}  // namespace castellan::log
