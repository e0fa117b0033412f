// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/group/offsets.h"

#include <gtest/gtest.h>

namespace castellan::group {
namespace offsets_test {

OffsetAndMetadata at(int64_t offset, int64_t record_offset) {
  OffsetAndMetadata value;
  value.offset = offset;
  value.record_offset = record_offset;
  return value;
}

const OffsetKey key{"g", "t", 3};

TEST(Offsets, PutAndRemoveAnswerWhatWasThere) {
  Offsets offsets;
  EXPECT_EQ(offsets.put(key, at(1, 10)), std::nullopt);
  EXPECT_EQ(offsets.put(key, at(2, 11))->offset, 1);
  EXPECT_EQ(offsets.find(key)->offset, 2);
  EXPECT_EQ(offsets.remove(key)->offset, 2);
  EXPECT_EQ(offsets.remove(key), std::nullopt);
  EXPECT_EQ(offsets.find_group("g"), nullptr);
}

TEST(Offsets, TombstoneTakesOpenTransactionsAwayToo) {
  Offsets offsets;
  offsets.put_pending(7, key, at(5, 20));
  offsets.put_pending(8, key, at(6, 21));
  EXPECT_EQ(offsets.remove_pending(key).size(), 2u);
  EXPECT_TRUE(offsets.group_is_empty("g") && offsets.pending().empty());
}

TEST(Offsets, PendingKeysAreThoseOfTheGroupAlone) {
  Offsets offsets;
  offsets.put_pending(7, {"g", "t", 0}, at(1, 1));
  offsets.put_pending(7, {"ga", "t", 0}, at(1, 2));
  offsets.put_pending(7, {"f", "t", 0}, at(1, 3));
  EXPECT_EQ(offsets.pending_keys("g").size(), 1u);
}

}  // namespace offsets_test
}  // namespace castellan::group
