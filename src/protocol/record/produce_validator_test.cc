// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "protocol/record/produce_validator.h"

#include <gtest/gtest.h>

#include "protocol/record/cancellable.h"

namespace castellan::record {
namespace produce_validator_test {

using Progress = ProduceValidator::Progress;
constexpr WallTime now{1'700'000'000'000};

Bytes batch_of(Compression codec, int records, size_t value_bytes) {
  BatchBuilder builder({.compression = codec});
  for (int i = 0; i < records; ++i) builder.append(now.milliseconds + i % 7, std::nullopt, Bytes(value_bytes, 'a'));
  return builder.finish();
}

TEST(ProduceValidator, steps_give_the_same_batch_as_one_call_with_every_codec) {
  using enum Compression;
  for (const Compression source : {none, gzip, snappy, lz4, zstd}) {
    for (const Compression target : {source, lz4}) {
      const ProduceRules rules{.compression = target};
      Bytes whole = batch_of(source, 3000, 100), stepped = whole;
      ProduceValidator validator(stepped, rules, now);
      int steps = 0;
      while (validator.step(10'000) == Progress::more) ++steps;
      EXPECT_GT(steps, 5);
      EXPECT_TRUE(std::ranges::equal(validator.take_result()->batch, validate_produce(whole, rules, now)->batch));
    }
  }
}

TEST(ProduceValidator, a_record_that_is_too_large_for_a_step_waits_for_an_unlimited_one) {
  const ProduceRules rules;
  Bytes batch = batch_of(Compression::zstd, 2, 3 << 20);
  ProduceValidator validator(batch, rules, now);
  EXPECT_EQ(validator.step(10'000), Progress::large_record);
  EXPECT_EQ(validator.step(10'000), Progress::large_record);
  EXPECT_EQ(validator.step(ProduceValidator::unlimited), Progress::done);
  EXPECT_TRUE(validator.take_result());
}

TEST(ProduceValidator, a_limited_step_compresses_no_large_batch_with_gzip) {
  const ProduceRules rules{.compression = Compression::gzip};
  for (const int records : {300, 3000}) {
    Bytes batch = batch_of(Compression::none, records, 100);
    const std::atomic<bool> cancelled = false;
    ProduceValidator validator(batch, rules, now, true, &cancelled);
    Progress progress = Progress::more;
    while (progress == Progress::more) progress = validator.step(10'000);
    EXPECT_EQ(progress, records == 300 ? Progress::done : Progress::large_record);
    EXPECT_EQ(validator.step(ProduceValidator::unlimited), Progress::done);
    EXPECT_EQ(BatchView(validator.take_result().value().batch).records_count(), records);
  }
}

TEST(ProduceValidator, no_step_passes_the_cost_limit) {
  const ProduceRules rules;
  Bytes batch = batch_of(Compression::zstd, 10, 1000);
  ProduceValidator validator(batch, rules, now);
  validator.set_cost_limit(5000);
  EXPECT_EQ(validator.step(ProduceValidator::unlimited), Progress::over_limit);
  EXPECT_EQ(validator.step(100), Progress::over_limit);
  EXPECT_NEAR(static_cast<double>(validator.needed_cost()), 5150, 50);
  validator.set_cost_limit(11'000);
  EXPECT_EQ(validator.step(ProduceValidator::unlimited), Progress::done);
  EXPECT_TRUE(validator.take_result());
}

TEST(ProduceValidator, headers_count_towards_the_limit_of_decompressed_bytes) {
  const Bytes value(32 << 20);
  const std::array headers{Header{"h", value}};
  BatchBuilder builder({.compression = Compression::zstd, .level = 1});
  for (int i = 0; i < 65; ++i) builder.append(now.milliseconds, std::nullopt, std::nullopt, headers);
  Bytes batch = builder.finish();
  const auto result = validate_produce(batch, {}, now);
  ASSERT_FALSE(result);
  EXPECT_TRUE(result.error().error.message.contains("when they are decompressed")) << result.error().error.message;
}

TEST(ProduceValidator, headers_may_lie_across_the_windows_of_the_decompressor) {
  const Bytes value(200);
  std::vector<Header> headers(1'000'000);
  for (size_t i = 0; i < headers.size(); i += 77) headers[i] = {"key", value};
  BatchBuilder builder({.compression = Compression::zstd});
  for (int i = 0; i < 2; ++i) builder.append(now.milliseconds, std::nullopt, std::nullopt, headers);
  Bytes batch = builder.finish();
  EXPECT_TRUE(validate_produce(batch, {}, now));
}

TEST(ProduceValidator, a_cancelled_validation_never_succeeds) {
  for (const Compression source : {Compression::none, Compression::zstd}) {
    const ProduceRules rules{.compression = Compression::zstd, .max_message_bytes = 4 << 20};
    Bytes batch = batch_of(source, 1, 3 << 20);
    std::atomic<bool> cancelled = false;
    ProduceValidator validator(batch, rules, now, true, &cancelled);
    EXPECT_EQ(validator.step(10'000), Progress::large_record);
    cancelled = true;
    EXPECT_EQ(validator.step(ProduceValidator::unlimited), Progress::done);
    EXPECT_EQ(validator.take_result().error().error.code, ErrorCode::NOT_LEADER_OR_FOLLOWER);
  }
}

TEST(Cancellable, decompression_stops_inside_a_record) {
  const Bytes bytes = batch_of(Compression::zstd, 1, 3 << 20);
  const BatchView batch(bytes);
  std::atomic<bool> cancelled = false;
  RecordReader reader(batch, cancellable(make_decompressor(Compression::zstd, batch.payload()), &cancelled),
                      Detail::sizes);
  ASSERT_TRUE(reader.next_size());
  cancelled = true;
  Record record;
  EXPECT_EQ(reader.next(record).error().code, ErrorCode::NOT_LEADER_OR_FOLLOWER);
}

TEST(Cancellable, compression_stops_inside_a_record) {
  struct Copier : Compressor {
    void write(BytesView bytes, Bytes& out) override {
      out.insert(out.end(), bytes.begin(), bytes.end());
      *cancelled = out.size() >= 1 << 20;
    }
    void finish(Bytes& /*out*/) override {}
    std::atomic<bool>* cancelled = nullptr;
  };
  std::atomic<bool> cancelled = false;
  auto copier = std::make_unique<Copier>();
  copier->cancelled = &cancelled;
  Bytes out;
  cancellable(std::move(copier), &cancelled)->write(Bytes(3 << 20), out);
  EXPECT_EQ(out.size(), 1U << 20);
}

TEST(ProduceValidator, a_rebuilt_batch_stops_growing_at_its_limit) {
  const ProduceRules rules{.compression = Compression::none, .max_message_bytes = 10'000};
  Bytes batch = batch_of(Compression::zstd, 1000, 1000);
  const auto failure = validate_produce(batch, rules, now).error().error;
  EXPECT_EQ(failure.code, ErrorCode::MESSAGE_TOO_LARGE);
  EXPECT_TRUE(failure.message.contains("at least 10151 bytes")) << failure.message;
}

TEST(ProduceValidator, errors_of_all_steps_are_reported) {
  const ProduceRules rules{.compacted = true};
  Bytes batch = batch_of(Compression::gzip, 500, 100);
  ProduceValidator validator(batch, rules, now);
  while (validator.step(1000) == Progress::more) {
  }
  const auto errors = validator.take_result().error().record_errors;
  ASSERT_EQ(errors.size(), 500U);
  EXPECT_EQ(errors.back().batch_index, 499);
}

}  // namespace produce_validator_test
}  // namespace castellan::record
