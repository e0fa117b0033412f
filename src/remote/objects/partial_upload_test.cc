// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Uploads that begin inside a file, and therefore have no digest.

#include <gtest/gtest.h>

#include "protocol/record/old_format_testing.h"
#include "remote/objects/test_rig.h"

namespace castellan::objects::testing::partial_upload_test {

TEST(Writer, an_upload_from_inside_a_file_reports_where_the_damage_is) {
  LocalSegment local = usual_segment();
  const size_t size = local.bytes.size();
  local.source.position = 1000;
  local.bytes.insert(local.bytes.begin(), local.source.position, 0);
  must(Rig().upload(local));
  local.bytes.pop_back();
  EXPECT_EQ(Rig().upload(local).error().message,
            fmt::format("/100.log ends at byte {} of {}", size + 999, size + 1000));
  local.bytes[1100] ^= 1;
  EXPECT_TRUE(Rig().upload(local).error().message.starts_with("/100.log, read from byte 1000: the batch at byte 0 "));
}

TEST(Writer, an_upload_from_inside_a_file_notices_each_flipped_byte_and_missing_offset) {
  LocalSegment intact;
  intact.add_batches(3, 2, 4);
  intact.source.position = 10;
  intact.bytes.insert(intact.bytes.begin(), intact.source.position, 0);
  must(Rig().upload(intact));
  for (size_t at = intact.source.position; at < intact.bytes.size(); ++at) {
    LocalSegment local = intact;
    local.bytes[at] ^= 1 << at % 8;
    EXPECT_EQ(code_of(Rig().upload(local)), ErrorCode::CORRUPT_MESSAGE) << at;
  }
  LocalSegment early = intact;
  --early.segment.start_offset;
  EXPECT_EQ(code_of(Rig().upload(early)), ErrorCode::CORRUPT_MESSAGE);
  LocalSegment late = intact;
  ++late.segment.end_offset;
  EXPECT_EQ(code_of(Rig().upload(late)), ErrorCode::CORRUPT_MESSAGE);
  LocalSegment empty = intact;
  empty.segment.size = 0;
  EXPECT_EQ(code_of(Rig().upload(empty)), ErrorCode::KAFKA_STORAGE_ERROR);
}

TEST(Writer, an_upload_from_inside_a_file_takes_the_gaps_of_a_compacted_log_but_no_wrong_epoch) {
  LocalSegment local = usual_segment();
  local.segment.end_offset += 5;
  local.add_batches(1, 2, 4);
  local.source.position = 10;
  local.bytes.insert(local.bytes.begin(), local.source.position, 0);
  EXPECT_EQ(code_of(Rig().upload(local)), ErrorCode::CORRUPT_MESSAGE);
  local.source.may_have_gaps = true;
  EXPECT_TRUE(Rig().upload(local));
  local.bytes[local.source.position + record::header::magic - 1] ^= 1;
  EXPECT_EQ(code_of(Rig().upload(local)), ErrorCode::CORRUPT_MESSAGE);
}

TEST(Writer, an_upload_from_inside_a_file_takes_compressed_messages_of_an_old_format) {
  LocalSegment local;
  const auto inner = [](int64_t offset) { return record::old_message({.offset = offset, .value = "x"}); };
  local.add(record::old_compressed({.offset = 101}, record::Compression::gzip, {inner(0), inner(1)}), 102);
  local.source.position = 10;
  local.bytes.insert(local.bytes.begin(), local.source.position, 0);
  EXPECT_TRUE(Rig().upload(local));
}

TEST(Writer, an_upload_from_inside_a_file_takes_a_large_batch) {
  Rig rig;
  rig.settings.block_bytes = 4 << 20;
  LocalSegment local;
  local.add_batches(1, 1, 17 << 20);
  local.source.position = 10;
  local.bytes.insert(local.bytes.begin(), local.source.position, 0);
  EXPECT_TRUE(rig.upload(local));
}

}  // namespace castellan::objects::testing::partial_upload_test
