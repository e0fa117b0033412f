// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Bytes that go bad after the log has written or checked them do not reach a reader that acts on the records.

#include <gtest/gtest.h>

#include "log/lost_files_testing.h"

namespace castellan::log {
namespace load_checked_test {

class LoadChecked : public LostFiles {
 protected:
  void SetUp() override {
    log_ = bench_.open();
    for (int i = 0; i < 2; ++i) bench_.append(*log_, 1);
  }
  // The read itself trusts bytes that were written at that time.
  Result<Bytes> load_from(int64_t offset) { return log_->read(offset, 1000, 2, true, WallTime{1000})->load_checked(); }

  std::unique_ptr<Log> log_;
};

TEST_F(LoadChecked, returns_the_batches_before_a_damaged_one) {
  const Bytes first = bench_.read_all(*log_).at(0);
  flip_last_byte_of(0);
  EXPECT_EQ(load_from(0), first);
  EXPECT_EQ(load_from(1).error().code, ErrorCode::CORRUPT_MESSAGE);
  EXPECT_EQ(load_from(2), Bytes{});
}

TEST_F(LoadChecked, refuses_offsets_that_are_out_of_order) {
  const auto file = *bench_.files.open(bench_.path(segment_file_name(0, log_suffix)), io::OpenMode::read_write);
  ASSERT_TRUE(file->write_at(7, Bytes{4}));
  EXPECT_EQ(load_from(0).error().code, ErrorCode::CORRUPT_MESSAGE);
}

TEST_F(LoadChecked, refuses_a_last_batch_with_offsets_beyond_its_segment) {
  const auto file = *bench_.files.open(bench_.path(segment_file_name(0, log_suffix)), io::OpenMode::read_write);
  ASSERT_TRUE(file->write_at(bench_.read_all(*log_).at(0).size() + 5, Bytes{1}));
  EXPECT_EQ(load_from(0).error().code, ErrorCode::CORRUPT_MESSAGE);
}

}  // namespace load_checked_test
}  // namespace castellan::log
