// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The value of a record may hold a record batch. The search for the next batch behind damage must not find that one.

#include <gtest/gtest.h>

#include "log/integrity/repair.h"
#include "log/lost_files_testing.h"

namespace castellan::log {
namespace nested_batch_test {

// Offsets 0 to 5, one in each batch. The values of 2 and 3 hold a batch with offset 5000.
class NestedBatch : public LostFiles {
 protected:
  NestedBatch() { bench_.options.is_reopened = true; }  // The batches behind damage then stay.
  void fill_with_nested_batches() {
    bench_.config.segment_bytes = 1 << 20;
    ASSERT_TRUE(bench_.files.remove_all(bench_.open()->folder().directory()));
    const auto log = bench_.open();
    Bytes value = bench_.batch(1, {.base_offset = 5000});
    value.resize(value.size() + padding);
    positions_.clear();
    for (int offset = 0; offset < 6; ++offset) {
      positions_.push_back(log->segments().bytes());
      record::BatchBuilder builder({});
      builder.append(1000, std::nullopt, offset == 2 || offset == 3 ? BytesView(value) : as_bytes("plain"));
      Bytes batch = builder.finish();
      ASSERT_TRUE(log->append_as_leader(batch, 0, WallTime{1000}));
    }
  }
  std::unique_ptr<io::File> file() {
    return *bench_.files.open(bench_.path(segment_file_name(0, log_suffix)), io::OpenMode::read_write);
  }
  void flip(uint64_t position, uint8_t bits = 0x40) {
    flip_bits(bench_.files, bench_.path(segment_file_name(0, log_suffix)), position, bits);
  }
  // The nested batch is the value of the record's last header, so both batches end at the same byte.
  void append_batch_in_header(Log& log, int64_t nested_offset) {
    const Bytes nested = bench_.batch(1, {.base_offset = nested_offset});
    const std::vector<record::Header> headers{{.key = "batch", .value = BytesView(nested)}};
    record::BatchBuilder builder({});
    builder.append(1000, std::nullopt, as_bytes("plain"), headers);
    Bytes outer = builder.finish();
    ASSERT_TRUE(log.append_as_leader(outer, 0, WallTime{1000}));
  }
  void expect_damage(int64_t first_offset, int64_t end_offset) {
    const auto log = bench_.open();
    EXPECT_EQ(log->log_end_offset(), 6);
    ASSERT_EQ(log->integrity().damaged_ranges().size(), 1U);
    EXPECT_EQ(log->integrity().damaged_ranges()[0].first_offset, first_offset);
    EXPECT_EQ(log->integrity().damaged_ranges()[0].end_offset, end_offset);
  }

  static constexpr size_t padding = 100;
  std::vector<uint64_t> positions_;  // by offset
};

TEST_F(NestedBatch, in_a_torn_write_is_truncated_with_it) {
  fill_with_nested_batches();
  ASSERT_TRUE(file()->truncate(positions_[3] - (padding / 2)));
  const auto log = bench_.open();
  EXPECT_EQ(log->log_end_offset(), 2);
  EXPECT_TRUE(log->integrity().damaged_ranges().empty());
}

TEST_F(NestedBatch, at_whose_end_a_write_is_torn_is_truncated_with_it) {
  fill_with_nested_batches();
  constexpr size_t header_count_size = 1;
  ASSERT_TRUE(file()->truncate(positions_[3] - padding - header_count_size));
  const auto log = bench_.open();
  EXPECT_EQ(log->log_end_offset(), 2);
  EXPECT_TRUE(log->integrity().damaged_ranges().empty());
}

TEST_F(NestedBatch, is_skipped_whichever_field_of_the_outer_batch_is_damaged) {
  constexpr size_t in_padding = 200;
  for (const size_t byte : {record::header::base_offset, record::header::length, record::header::length + 2,
                            record::header::magic, record::header::crc, record::header::attributes, in_padding}) {
    SCOPED_TRACE(byte);
    fill_with_nested_batches();
    flip(positions_[2] + byte);
    expect_damage(2, 3);
  }
}

TEST_F(NestedBatch, is_skipped_in_a_header_that_ends_with_the_outer_batch) {
  for (const int64_t nested_offset : {5, 5000}) {
    for (const bool is_last : {false, true}) {
      SCOPED_TRACE(fmt::format("offset {}, last batch: {}", nested_offset, is_last));
      fill_with_nested_batches();
      auto log = bench_.open();
      ASSERT_TRUE(log->truncate_to(is_last ? 5 : 4));
      const uint64_t position = log->segments().bytes();
      append_batch_in_header(*log, nested_offset);
      if (!is_last) bench_.append(*log, 1);
      ASSERT_TRUE(log->close());
      flip(position + record::header::crc);
      bench_.options.recovery_point = 6;
      expect_damage(is_last ? 5 : 4, is_last ? 6 : 5);
      bench_.options.recovery_point = 0;
    }
  }
}

TEST_F(NestedBatch, that_ends_with_the_outer_batch_is_skipped_whichever_bit_of_its_length_flips) {
  for (size_t bit = 0; bit < 32; ++bit) {
    SCOPED_TRACE(bit);
    fill_with_nested_batches();
    auto log = bench_.open();
    ASSERT_TRUE(log->truncate_to(4));
    const uint64_t position = log->segments().bytes();
    append_batch_in_header(*log, 5000);
    bench_.append(*log, 1);
    flip(position + record::header::length + bit / 8, 1U << bit % 8);
    expect_damage(4, 5);
  }
}

TEST_F(NestedBatch, is_skipped_in_the_second_of_two_damaged_batches) {
  fill_with_nested_batches();
  flip(positions_[3] - 2);
  flip(positions_[4] - 2);
  expect_damage(2, 4);
}

TEST_F(NestedBatch, synced_batches_behind_a_damaged_length_and_damaged_records_count_as_damaged_and_stay) {
  fill_with_nested_batches();
  const uint64_t size = *file()->size();
  flip(positions_[2] + record::header::length);
  flip(positions_[3] - 2);
  bench_.options.recovery_point = 6;
  expect_damage(2, 6);
  EXPECT_EQ(*file()->size(), size);
}

TEST_F(NestedBatch, a_destroyed_header_hides_no_later_batch) {
  fill_with_nested_batches();
  ASSERT_TRUE(file()->write_at(positions_[1], Bytes(record::batch_header_size, record::current_magic)));
  expect_damage(1, 2);
}

TEST_F(NestedBatch, a_truncated_batch_that_a_repair_keeps_hides_no_repaired_batch) {
  fill_with_nested_batches();
  auto log = bench_.open();
  const std::vector<Bytes> batches = bench_.read_all(*log);
  ASSERT_TRUE(log->roll(WallTime{1000}) && log->close());
  ASSERT_TRUE(file()->truncate(positions_[3] + record::batch_header_size + 1));
  log = bench_.open();
  const auto task = *RepairTask::begin(*log, log->integrity().damaged_ranges().at(0), WallTime{1000});
  ASSERT_TRUE(task->scan() && task->keep() && task->add(batches[4], true) && task->add(batches[5], true));
  ASSERT_TRUE(task->finish() && task->install());
  expect_damage(3, 4);
}

}  // namespace nested_batch_test
}  // namespace castellan::log
