// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/compaction/large_records.h"

#include <gtest/gtest.h>

#include "log/compaction/cleaner_testing.h"

namespace castellan::log {
namespace large_records_test {

using record::Compression;

constexpr size_t limit = 1000;

// The records at offsets 11 and 14 are above the limit.
Bytes batch_with_large_records(const record::BatchOptions& options, const std::vector<bool>& kept) {
  const std::string large(300'000, 'x');
  const std::vector<record::Header> headers{{"name", as_bytes("value")}};
  record::BatchBuilder builder(options);
  if (kept[0]) builder.append_at(10, 500, as_bytes("a"), as_bytes("small"));
  if (kept[1]) builder.append_at(11, 900, as_bytes("b"), as_bytes(large), headers);
  if (kept[2]) builder.append_at(12, 100, as_bytes("c"), std::nullopt, headers);
  if (kept[3]) builder.append_at(14, 700, as_bytes(large), as_bytes("small"));
  if (kept[4]) builder.append_at(15, 600, std::nullopt, as_bytes("small"));
  return builder.finish(15);
}

const std::vector<bool> all(5, true);

Result<std::vector<std::string>> keys_of(const Bytes& batch) {
  KeyReader reader(record::BatchView(batch), limit);
  std::vector<std::string> keys;
  for (record::Record one;;) {
    TRY(const bool more, reader.next(one));
    if (!more) return keys;
    const std::string key = one.key ? std::string(as_text(*one.key)) : std::to_string(one.key_size);
    keys.push_back(fmt::format("{} {} {}", one.offset, key, one.value ? "value" : "null"));
  }
}

TEST(LargeRecords, their_keys_are_read_and_a_copy_equals_the_batch_of_the_kept_records) {
  for (const auto codec : {Compression::gzip, Compression::snappy, Compression::lz4, Compression::zstd}) {
    record::BatchOptions options{.base_offset = 10, .compression = codec};
    const Bytes batch = batch_with_large_records(options, all);
    EXPECT_EQ(keys_of(batch).value(),
              (std::vector<std::string>{"10 a value", "11 b value", "12 c null", "14 300000 value", "15 -1 value"}));
    for (const auto horizon : {std::optional<int64_t>(), std::optional<int64_t>(1'000'000)}) {
      options.delete_horizon = horizon;
      const std::vector<bool> kept{false, true, true, false, true};
      const Bytes copy = copy_records(record::BatchView(batch), kept, options).value();
      const Bytes expected = batch_with_large_records(options, kept);
      const auto fields = [](const Bytes& bytes) {
        return Bytes(bytes.begin() + record::header::attributes, bytes.begin() + record::batch_header_size);
      };
      const auto records = [codec](const Bytes& bytes) {
        return record::decompress(codec, record::BatchView(bytes).payload(), 1 << 20).value();
      };
      EXPECT_TRUE(record::BatchView(copy).crc_valid());
      EXPECT_EQ(record::BatchView(copy).size(), copy.size());
      EXPECT_EQ(fields(copy), fields(expected));
      EXPECT_TRUE(records(copy) == records(expected));
    }
  }
}

TEST(LargeRecords, malformed_ones_are_invalid) {
  const auto error_of = [](Bytes records) {
    Bytes batch = batch_with_large_records({.base_offset = 10, .compression = Compression::zstd}, all);
    batch.resize(record::batch_header_size);
    records.insert(records.begin(), {0xa0, 0x1f});  // a record of 2000 bytes
    const Bytes payload = record::compress(Compression::zstd, records);
    batch.insert(batch.end(), payload.begin(), payload.end());
    store_big_endian(&batch.at(record::header::length), static_cast<int32_t>(batch.size() - record::batch_prefix_size));
    return keys_of(batch).error().message;
  };
  EXPECT_EQ(error_of({0, 0, 0, 1, 1}), "the records end inside a record");
  EXPECT_EQ(error_of({0, 0, 0, 0xa0, 0x1f}), "a field ends behind its record");
  EXPECT_EQ(error_of(Bytes(20, 0xff)), "a record has a number that is too long");
  Bytes negative_size(2000);
  negative_size.push_back(1);
  EXPECT_EQ(error_of(negative_size), "a record cannot have size -1");
}

TEST(LargeRecords, compaction_removes_old_values_in_and_behind_their_batch) {
  CleanerBench bench;
  bench.config.segment_bytes = 1 << 20;
  auto log = bench.open();
  const size_t size = record::RecordReader::default_record_limit + 1;
  record::BatchBuilder builder({.compression = Compression::zstd});
  builder.append(1, as_bytes("key"), as_bytes("first"));
  builder.append(1, as_bytes("large"), Bytes(size));
  Bytes batch = builder.finish();
  ASSERT_TRUE(log->append_as_leader(batch, 0, bench.now));
  for (const char* value : {"second", "third"}) bench.put(*log, "key", value);
  ASSERT_TRUE(log->roll(bench.now) && log->flush());
  const auto stats = bench.clean(*log);
  ASSERT_TRUE(stats) << stats.error().message;
  std::vector<std::pair<int64_t, size_t>> left;
  for (const Bytes& bytes : bench.read_all(*log)) {
    record::RecordReader reader(record::BatchView(bytes), record::Detail::sizes);
    for (record::Record one; reader.next(one).value();) left.emplace_back(one.offset, one.value_size);
  }
  EXPECT_EQ(left, (std::vector<std::pair<int64_t, size_t>>{{1, size}, {3, 5}}));
}

}  // namespace large_records_test
}  // namespace castellan::log
