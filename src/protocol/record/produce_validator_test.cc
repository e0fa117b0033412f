// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "protocol/record/produce_validator.h"

#include <gtest/gtest.h>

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
