// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Batches that Java clients cannot decompress are refused by validation, and stay readable where they are stored.

#include <gtest/gtest.h>

#include "protocol/record/builder.h"
#include "protocol/record/produce_validator.h"
#include "protocol/record/test_deflate.h"
#include "protocol/record/validate.h"

namespace castellan::record {
namespace strict_test {

constexpr WallTime now{1'700'000'000'000};

Bytes joined(std::initializer_list<BytesView> parts) {
  Bytes all;
  for (const BytesView part : parts) all.insert(all.end(), part.begin(), part.end());
  return all;
}

// One record with the value "v".
Bytes record_bytes() { return {14, 0, 0, 0, 1, 2, 'v', 0}; }

Bytes batch_with(Compression codec, BytesView payload) {
  BatchBuilder builder({.compression = codec});
  builder.append(now.milliseconds, std::nullopt, as_bytes("v"));
  Bytes batch = joined({BytesView(builder.finish()).first(batch_header_size), payload});
  store_big_endian<int32_t>(&batch[header::length], static_cast<int32_t>(batch.size() - batch_prefix_size));
  set_crc(batch);
  return batch;
}

// `reason` is empty if validation accepts the batch.
void expect_verdict(Compression codec, BytesView payload, std::string_view reason) {
  Bytes batch = batch_with(codec, payload);
  RecordReader reader{BatchView(batch)};
  Record record;
  ASSERT_TRUE(reader.next(record).value_or(false) && as_text(*record.value) == "v" && reader.finish()) << reason;
  for (const Compression target : {codec, Compression::none}) {
    const auto result = validate_produce(batch, {.compression = target}, now);
    ASSERT_EQ(result.has_value(), reason.empty()) << reason;
    if (result) continue;
    EXPECT_EQ(result.error().error.code, ErrorCode::CORRUPT_MESSAGE);
    EXPECT_TRUE(result.error().error.message.contains(reason)) << result.error().error.message;
  }
}

TEST(StrictValidation, gzip_with_an_incomplete_code) {
  const Bytes good = compress(Compression::gzip, record_bytes());
  const auto after_empty_member = [&](const TestCodes& codes) {
    return joined({TestGzipMember().dynamic(true, codes).end_block().finish(), good});
  };
  expect_verdict(Compression::gzip, after_empty_member({}), "");
  expect_verdict(Compression::gzip, after_empty_member({.distances = {{0, 2}}}), "invalid distances set");
}

TEST(StrictValidation, gzip_with_many_empty_blocks_or_members_is_charged_and_waits_for_an_unlimited_step) {
  using Progress = ProduceValidator::Progress;
  TestGzipMember member;
  for (int i = 0; i < 1000; ++i) member.dynamic(false).end_block();
  const Bytes blocks = member.stored(true, 0).finish(), empty = compress(Compression::gzip, {});
  Bytes members;
  for (int i = 0; i < 1000; ++i) members.insert(members.end(), empty.begin(), empty.end());
  const ProduceRules rules;
  for (const Bytes& start : {blocks, members}) {
    Bytes batch = batch_with(Compression::gzip, joined({start, compress(Compression::gzip, record_bytes())}));
    ProduceValidator validator(batch, rules, now);
    validator.set_cost_limit(1 << 20);
    EXPECT_EQ(validator.step(10'000), Progress::over_limit);
    validator.set_cost_limit(validator.needed_cost());  // for the blocks, but not for the record
    EXPECT_EQ(validator.step(10'000), Progress::large_record);
    EXPECT_EQ(validator.step(ProduceValidator::unlimited), Progress::over_limit);
    EXPECT_EQ(validator.step(10'000), Progress::over_limit);
    validator.set_cost_limit(ProduceValidator::unlimited);
    EXPECT_EQ(validator.step(10'000), Progress::large_record);
    EXPECT_EQ(validator.step(ProduceValidator::unlimited), Progress::done);
    EXPECT_TRUE(validator.take_result());
  }
}

TEST(StrictValidation, snappy_with_an_old_or_truncated_header) {
  const Bytes good = compress(Compression::snappy, record_bytes());
  const BytesView header = BytesView(good).first(16);
  Bytes old = good;
  old[11] = 0;
  expect_verdict(Compression::snappy, joined({header, good}), "");
  expect_verdict(Compression::snappy, old, "");
  expect_verdict(Compression::snappy, joined({header, old}), "version 0");
  expect_verdict(Compression::snappy, joined({good, header.first(9)}), "inside a header");
}

TEST(StrictValidation, lz4_with_an_empty_block) {
  const Bytes good = compress(Compression::lz4, record_bytes());
  const auto after_first_byte = [&](const Bytes& block) {
    return joined({BytesView(good).first(7), Bytes{1, 0, 0, 0x80, 14}, block, Bytes{7, 0, 0, 0x80},
                   BytesView(record_bytes()).subspan(1), Bytes(4)});
  };
  expect_verdict(Compression::lz4, after_first_byte({}), "");
  expect_verdict(Compression::lz4, after_first_byte({0, 0, 0, 0x80}), "empty block");
  expect_verdict(Compression::lz4, after_first_byte({1, 0, 0, 0, 0}), "empty block");
  expect_verdict(Compression::lz4, joined({BytesView(good).first(good.size() - 4), Bytes{0, 0, 0, 0x80}, Bytes(4)}),
                 "");
}

TEST(StrictValidation, zstd_with_a_window_above_128_mib) {
  const auto frame = [](uint8_t window) {
    return joined({Bytes{0x28, 0xb5, 0x2f, 0xfd, 0x80, window, 8, 0, 0, 0, 8 << 3 | 1, 0, 0}, record_bytes()});
  };
  expect_verdict(Compression::zstd, frame(0x88), "");
  expect_verdict(Compression::zstd, frame(0x89), "window");
  expect_verdict(Compression::zstd, joined({compress(Compression::zstd, {}), frame(0x89)}), "window");
}

}  // namespace strict_test
}  // namespace castellan::record
