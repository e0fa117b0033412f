// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Committed records are not reported as aborted when their commit marker is damaged.

#include <gtest/gtest.h>

#include "log/lost_files_testing.h"
#include "protocol/record/control.h"

namespace castellan::log {
namespace damaged_marker_test {

class DamagedMarker : public LostFiles {};

TEST_F(DamagedMarker, only_records_behind_it_are_reported_as_aborted) {
  auto log = bench_.open();
  for (const bool commit : {true, false}) {
    bench_.append(*log, 1,
                  {.producer_id = 8, .producer_epoch = 0, .base_sequence = commit ? 0 : 1, .transactional = true});
    Bytes marker = record::end_transaction_batch(1000, 8, 0, {.commit = commit, .coordinator_epoch = 1});
    ASSERT_TRUE(log->append_as_leader(marker, 3, WallTime{1000}, AppendOrigin::coordinator));
  }
  log.reset();
  flip_last_byte_of(0);
  log = bench_.open();
  ASSERT_EQ(log->damaged_ranges().at(0).first_offset, 1);
  const auto aborted_at = [&](int64_t offset) {
    return log->aborted_transactions(offset, *log->read(offset, 1000, 4, true));
  };
  const auto committed = aborted_at(0);
  ASSERT_FALSE(committed);
  EXPECT_EQ(committed.error().code, ErrorCode::CORRUPT_MESSAGE);
  EXPECT_EQ(aborted_at(2)->size(), 1U);
}

}  // namespace damaged_marker_test
}  // namespace castellan::log
