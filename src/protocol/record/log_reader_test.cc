// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What lies in a log is read whatever its format: batches, messages of formats 0 and 1, and those that are compressed in one.

#include "protocol/record/log_reader.h"

#include <gtest/gtest.h>

#include "protocol/record/builder.h"
#include "protocol/record/old_format_testing.h"

namespace castellan::record {
namespace log_reader_test {

Bytes joined(std::initializer_list<Bytes> pieces) {
  Bytes all;
  for (const auto& piece : pieces) all.insert(all.end(), piece.begin(), piece.end());
  return all;
}

// "offset@timestamp key=value" for each record.
Result<std::vector<std::string>> lines(BytesView bytes) {
  std::vector<std::string> all;
  LogReader reader(bytes);
  Record record;
  while (true) {
    TRY(const bool some, reader.next_batch());
    if (!some) return all;
    while (true) {
      TRY(const bool more, reader.next(record));
      if (!more) break;
      EXPECT_EQ(record.key_size, record.key ? static_cast<int32_t>(record.key->size()) : -1);
      EXPECT_EQ(record.value_size, record.value ? static_cast<int32_t>(record.value->size()) : -1);
      all.push_back(fmt::format("{}@{} {}={}", record.offset, record.timestamp, record.key ? as_text(*record.key) : "null", record.value ? as_text(*record.value) : "null"));
    }
  }
}

using Lines = std::vector<std::string>;

TEST(LogReader, reads_batches_and_messages_of_each_format_in_their_order) {
  BatchBuilder builder({.base_offset = 3});
  builder.append(7000, as_bytes("c"), as_bytes("3"));
  builder.append(8000, as_bytes("d"), std::nullopt);
  const Bytes bytes = joined({old_message({.offset = 0, .magic = 0, .key = "a", .value = "1"}),
                              old_message({.offset = 1, .magic = 1, .key = std::nullopt, .value = "2", .timestamp = 5000}),
                              old_message({.offset = 2, .magic = 1, .key = "", .value = std::nullopt, .timestamp = 6000}), builder.finish()});
  EXPECT_EQ(lines(bytes).value(), (Lines{"0@-1 a=1", "1@5000 null=2", "2@6000 =null", "3@7000 c=3", "4@8000 d=null"}));
}

TEST(LogReader, opens_compressed_messages_of_format_1_whose_offsets_count_from_the_first) {
  for (const auto codec : {Compression::gzip, Compression::snappy, Compression::lz4}) {
    const Bytes bytes = old_compressed({.offset = 12, .magic = 1, .timestamp = 30}, codec,
                                       {old_message({.offset = 0, .key = "a", .value = "1", .timestamp = 10}),
                                        old_message({.offset = 2, .key = "b", .value = "2", .timestamp = 30})});
    EXPECT_EQ(lines(bytes).value(), (Lines{"10@10 a=1", "12@30 b=2"})) << static_cast<int>(codec);
  }
}

TEST(LogReader, opens_compressed_messages_of_format_0_whose_offsets_are_their_own) {
  const Bytes bytes = old_compressed({.offset = 12, .magic = 0}, Compression::gzip,
                                     {old_message({.offset = 10, .magic = 0, .key = "a", .value = "1"}), old_message({.offset = 12, .magic = 0, .key = "b", .value = "2"})});
  EXPECT_EQ(lines(bytes).value(), (Lines{"10@-1 a=1", "12@-1 b=2"}));
}

TEST(LogReader, the_timestamp_that_a_broker_gave_a_compressed_message_is_that_of_all_in_it) {
  const Bytes bytes = old_compressed({.offset = 1, .magic = 1, .timestamp = 99, .attributes = log_append_time_bit}, Compression::snappy,
                                     {old_message({.offset = 0, .key = "a", .value = "1", .timestamp = 10}), old_message({.offset = 1, .key = "b", .value = "2", .timestamp = 11})});
  EXPECT_EQ(lines(bytes).value(), (Lines{"0@99 a=1", "1@99 b=2"}));
}

TEST(LogReader, an_outer_offset_of_0_leaves_the_inner_ones_as_they_are) {
  const Bytes bytes = old_compressed({.offset = 0, .magic = 1}, Compression::gzip, {old_message({.offset = 0, .key = "a"}), old_message({.offset = 1, .key = "b"})});
  EXPECT_EQ(lines(bytes).value(), (Lines{"0@-1 a=null", "1@-1 b=null"}));
}

TEST(LogReader, ends_before_what_is_cut_off) {
  const Bytes whole = joined({old_message({.offset = 0, .value = "x"}), old_message({.offset = 1, .value = "y"})});
  const size_t first = old_message({.offset = 0, .value = "x"}).size();
  for (size_t size = first; size < whole.size(); ++size) EXPECT_EQ(lines(BytesView(whole).first(size)).value().size(), 1u) << size;
  for (size_t size = 0; size < first; ++size) EXPECT_TRUE(lines(BytesView(whole).first(size)).value().empty()) << size;
}

TEST(LogReader, lengths_and_nesting_that_lie_are_corrupt) {
  const auto refused = [](const Bytes& bytes, std::string_view why) {
    const auto read = lines(bytes);
    ASSERT_FALSE(read.has_value()) << why;
    EXPECT_EQ(read.error().code, ErrorCode::CORRUPT_MESSAGE);
    EXPECT_NE(read.error().message.find(why), std::string::npos) << read.error().message;
  };
  Bytes bytes = old_message({.offset = 0, .magic = 0, .key = "key", .value = "value"});
  store_big_endian<int32_t>(bytes.data() + 18, 100);
  refused(bytes, "key of 100 bytes");
  store_big_endian<int32_t>(bytes.data() + 18, 9);
  refused(bytes, "before the length of its value");
  store_big_endian<int32_t>(bytes.data() + 8, 13);
  refused(bytes, "cannot have length 13");
  store_big_endian<int32_t>(bytes.data() + 8, -1);
  refused(bytes, "cannot have length -1");

  const OldMessage outer{.offset = 5, .magic = 1};
  refused(old_compressed(outer, Compression::gzip, {}), "holds none");
  refused(old_compressed(outer, Compression::gzip, {old_compressed({.offset = 0}, Compression::gzip, {old_message({})})}), "another compressed one");
  refused(old_compressed(outer, Compression::gzip, {old_message({.offset = 6})}), "holds 6 more");
  refused(old_compressed(outer, Compression::zstd, {old_message({})}), "codec 4");
  refused(old_message({.offset = 5, .value = std::nullopt, .attributes = 1}), "no value");
  refused(old_message({.offset = 5, .value = "this is no gzip", .attributes = 1}), "gzip");
  BatchBuilder builder({});
  builder.append(1, as_bytes("k"), as_bytes("v"));
  refused(old_compressed(outer, Compression::gzip, {builder.finish()}), "magic 2");
  Bytes cut = old_message({.offset = 0, .value = "value"});
  cut.pop_back();
  refused(old_compressed(outer, Compression::gzip, {cut}), "ends after");
}

TEST(LogReader, what_a_message_holds_is_bounded) {
  const std::string large(1 << 20, 'x');
  const Bytes bytes = old_compressed({.offset = 0}, Compression::gzip, {old_message({.offset = 0, .value = large})});
  OldMessageReader reader(bytes, 1 << 16);
  Record record;
  const auto read = reader.next(record);
  ASSERT_FALSE(read.has_value());
  EXPECT_EQ(read.error().code, ErrorCode::MESSAGE_TOO_LARGE);
}

}  // namespace log_reader_test
}  // namespace castellan::record
