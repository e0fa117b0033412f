// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Compaction of messages in the formats 0 and 1.

#include <gtest/gtest.h>

#include "log/compaction/cleaner_testing.h"
#include "protocol/record/old_format_testing.h"

namespace castellan::log {
namespace old_messages_test {

using record::Compression;
using record::old_compressed;
using record::old_message;

class OldMessages : public testing::Test {
 protected:
  void add(const Bytes& message) { ASSERT_TRUE(log_->append_as_follower(message, bench_.now)); }
  Result<CleanStats> compact() {
    bench_.put(*log_, "filler", std::string(920, 'x'));  // It needs a new segment.
    return bench_.clean(*log_);
  }
  // "OFFSET:KEY=VALUE@TIMESTAMP " of each record, after a recovery.
  std::string records() {
    log_.reset();
    log_ = bench_.open();
    EXPECT_TRUE(log_->integrity().damaged_ranges().empty());
    std::string text;
    for (const Bytes& bytes : bench_.read_all(*log_)) {
      record::RecordReader reader(record::check_batch(bytes).value());
      for (record::Record one; reader.next(one).value() && as_text(*one.key) != "filler";) {
        text += fmt::format("{}:{}={}@{} ", one.offset, as_text(*one.key), one.value ? as_text(*one.value) : "null",
                            one.timestamp);
      }
    }
    return text;
  }

  CleanerBench bench_;
  std::unique_ptr<Log> log_ = bench_.open();
};

TEST_F(OldMessages, become_batches_with_the_latest_record_of_each_key) {
  add(old_message({0, 0, "a", "old"}));
  add(old_message({1, 0, "b", "kept"}));
  add(old_message({2, 1, "c", "old", 20}));
  add(old_compressed({.offset = 6, .timestamp = 60}, Compression::gzip,
                     {old_message({0, 1, "d", "old", 30}), old_message({1, 1, "a", "new", 40}),
                      old_message({3, 1, "c", std::nullopt, 60})}));
  add(old_compressed({.offset = 7, .timestamp = 70, .attributes = record::log_append_time_bit}, Compression::snappy,
                     {old_message({0, 1, "e", "kept", 1})}));
  bench_.put(*log_, "d", "new");
  ASSERT_TRUE(compact());
  EXPECT_EQ(records(), "1:b=kept@-1 4:a=new@40 6:c=null@60 7:e=kept@70 8:d=new@1000000 ");
  bench_.now.milliseconds += 2000;
  ASSERT_TRUE(compact());
  EXPECT_FALSE(records().contains("null"));
}

TEST_F(OldMessages, may_need_more_segments_than_before) {
  std::string expected;
  for (int64_t offset = 0; offset < 100; ++offset) {
    add(old_message({offset, 0, std::to_string(offset), "v"}));
    expected += fmt::format("{0}:{0}=v@-1 ", offset);
  }
  const CleanStats stats = compact().value();
  EXPECT_GT(stats.segments_after, stats.segments_before);
  EXPECT_EQ(records(), expected);
}

TEST_F(OldMessages, of_format_0_may_have_a_wrong_lz4_header_checksum) {
  Bytes frame = record::compress(Compression::lz4, old_message({0, 0, "a", "v"}));
  frame[(frame[4] & 0x08) != 0 ? 14 : 6] ^= 0x55;
  add(old_message({.magic = 0, .value = as_text(frame), .attributes = static_cast<int>(Compression::lz4)}));
  ASSERT_TRUE(compact());
  EXPECT_EQ(records(), "0:a=v@-1 ");
}

TEST_F(OldMessages, with_offsets_out_of_order_are_not_converted) {
  add(old_message({0, 0, "a", "v"}));
  add(old_compressed({.offset = 2, .magic = 0}, Compression::gzip,
                     {old_message({0, 0, "b", "v"}), old_message({2, 0, "c", "v"})}));
  const auto stats = compact();
  ASSERT_FALSE(stats);
  EXPECT_EQ(stats.error().code, ErrorCode::CORRUPT_MESSAGE);
}

}  // namespace old_messages_test
}  // namespace castellan::log
