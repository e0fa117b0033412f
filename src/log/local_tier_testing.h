// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// This test fixture has a tiered log with three sealed segments.

#pragma once

#include "log/log_testing.h"
#include "log/segment.h"

namespace castellan::log {

class LocalTierTest : public LogTest {
 protected:
  // Segments begin at 0, 2, 4 and 6. Producer 7 has written offsets 0 and 1. Epoch 3 begins at offset 4.
  LocalTierTest() {
    bench_.config = {.retention_bytes = 1, .is_partition = true, .is_tiered = true};
    log_ = bench_.open();
    for (int segment = 0; segment < 3; ++segment) {
      Bytes batch = segment == 0 ? first_batch() : bench_.batch(2);
      EXPECT_TRUE(log_->append_as_leader(batch, segment == 2 ? 3 : 0, now));
      EXPECT_TRUE(log_->roll(now));
    }
    log_->set_high_watermark(6);
    EXPECT_TRUE(log_->flush());
  }

  Bytes first_batch() const { return bench_.batch(2, {.producer_id = 7, .producer_epoch = 0, .base_sequence = 0}); }
  std::string snapshot_at(int64_t offset) const { return bench_.path(segment_file_name(offset, snapshot_suffix)); }
  void crash_and_open() {
    log_.reset();
    bench_.files.crash();
    log_ = bench_.open();
  }
  static bool knows_producer(Log& log) { return log.producers().find(7) != nullptr; }

  static constexpr WallTime now{1000};
  std::unique_ptr<Log> log_;
};

}  // namespace castellan::log
