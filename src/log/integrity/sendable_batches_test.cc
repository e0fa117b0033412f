// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Bytes that become corrupt after this process has written them.

#include <gtest/gtest.h>

#include "log/damage_testing.h"
#include "log/log_testing.h"

namespace castellan::log {
namespace sendable_batches_test {

// The log has four batches of one record, from the time `written`.
class LaterDamage : public LogTest {
 protected:
  static constexpr WallTime written{1000};
  static constexpr WallTime later{1000 + VerifiedRanges::lifetime_ms};

  void SetUp() override {
    bench_.config.is_partition = true;
    log_ = bench_.open();
    for (int i = 0; i < 4; ++i) bench_.append(*log_, 1);
  }
  void flip(int batch, size_t byte) {
    flip_bits(bench_.files, log_->segments().active().path(), (batch * bench_.batch(1).size()) + byte, 0x40);
  }
  Result<FetchData> read(int64_t offset, WallTime now) { return log_->read(offset, 1 << 20, 4, true, now); }
  void expect_end_before(int64_t damaged) {
    EXPECT_EQ(std::ssize(bench_.offsets(read(0, later).value())), damaged);
    EXPECT_EQ(read(damaged, later).error().code, ErrorCode::CORRUPT_MESSAGE);
    EXPECT_FALSE(log_->integrity().damaged_ranges().empty());
  }

  std::unique_ptr<Log> log_;
};

TEST_F(LaterDamage, only_a_reader_at_the_end_of_the_log_gets_no_check) {
  flip(2, record::batch_header_size + 8);
  EXPECT_EQ(bench_.offsets(read(0, written).value()).size(), 4U);
  expect_end_before(2);
}

TEST_F(LaterDamage, a_check_expires_too) {
  ASSERT_TRUE(read(0, WallTime{0}));
  flip(1, record::batch_header_size + 8);
  expect_end_before(1);
}

TEST_F(LaterDamage, a_raised_offset_is_not_served) {
  flip(1, 6);
  expect_end_before(1);
}

TEST_F(LaterDamage, a_raised_offset_of_the_last_batch_is_not_served) {
  flip(3, 6);
  expect_end_before(3);
}

TEST_F(LaterDamage, a_batch_gets_the_leader_epoch_of_the_checkpoint) {
  flip(2, record::batch_prefix_size + 3);
  EXPECT_EQ(bench_.offsets(read(0, later).value()), (std::vector<int64_t>{0, 1}));
  const Bytes corrected = read(2, later).value().load().value();
  EXPECT_EQ(record::BatchView(corrected).leader_epoch(), 0);
  EXPECT_EQ(offset_for_timestamp(*log_, 1000, 4).value().value().leader_epoch, 0);
}

}  // namespace sendable_batches_test
}  // namespace castellan::log
