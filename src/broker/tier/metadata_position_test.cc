// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/tier/metadata_position.h"

#include <gtest/gtest.h>

#include "protocol/record/builder.h"
#include "system/io/memory/memory_file_system.h"

namespace castellan::tier::metadata_position_test {

struct MetadataPositions : ::testing::Test {
  // Each segment has one batch of two records.
  void SetUp() override {
    ASSERT_TRUE(files.make_directories("/log"));
    for (const int64_t base : {10, 12}) {
      record::BatchBuilder builder({.base_offset = base, .leader_epoch = 1});
      for (int count = 0; count < 2; ++count) builder.append(100 * base, std::nullopt, as_bytes("record"));
      ASSERT_TRUE(files.replace_file(fmt::format("/log/{:020}.log", base), builder.finish()));
    }
  }

  PositionOrigin origin(int64_t offset, int64_t timestamp) {
    return origin_of_position(files, "/log", {offset, timestamp}).value();
  }

  io::MemoryFileSystem files;
};

TEST_F(MetadataPositions, a_position_has_the_timestamp_of_its_batch_or_none) {
  for (const objects::MetadataPosition position :
       {objects::MetadataPosition{9, -1}, {11, 1000}, {12, 1200}, {14, -1}}) {
    EXPECT_EQ(metadata_position_at(files, "/log", position.offset).value(), position);
    EXPECT_EQ(origin(position.offset, position.timestamp),
              position.timestamp < 0 ? PositionOrigin::unknown : PositionOrigin::own);
  }
}

TEST_F(MetadataPositions, another_timestamp_at_the_same_offset_is_another_log) {
  EXPECT_EQ(origin(11, 1001), PositionOrigin::foreign);
  EXPECT_EQ(origin(11, -1), PositionOrigin::unknown);
}

TEST_F(MetadataPositions, a_deleted_offset_contradicts_only_with_a_much_later_time) {
  EXPECT_EQ(origin(5, 60'000), PositionOrigin::unknown);
  EXPECT_EQ(origin(5, 86'400'000), PositionOrigin::foreign);
}

}  // namespace castellan::tier::metadata_position_test
