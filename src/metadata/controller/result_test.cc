// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/result.h"

#include <gtest/gtest.h>

namespace castellan::controller {
namespace result_test {

MetadataRecord config(size_t value_bytes) {
  wire::ConfigRecord record;
  record.value = std::string(value_bytes, 'v');
  return {0, std::move(record)};
}

// What `count` records of that size take in one batch, when encode_records lets them pass.
std::optional<size_t> taken(size_t count, size_t value_bytes, bool atomic) {
  ControllerResult result{.atomic = atomic};
  result.records.assign(count, config(value_bytes));
  const auto fits = encode_records(result);
  if (!fits) {
    EXPECT_EQ(fits.error().code, ErrorCode::INVALID_REQUEST);
    EXPECT_NE(fits.error().message.find(std::to_string(batch_bytes_max)), std::string::npos) << fits.error().message;
    return std::nullopt;
  }
  EXPECT_EQ(result.encoded.count(), count);
  size_t total = 0;
  for (size_t i = 0; i < count; ++i) {
    EXPECT_TRUE(std::ranges::equal(result.encoded.value(i), image::encode_metadata_record(result.records[i])));
    total += result.encoded.value(i).size() + record_framing_max;
  }
  return total;
}

TEST(EncodeRecords, what_must_stand_in_one_batch_and_cannot_is_refused_at_its_limit) {
  constexpr size_t count = 1000;
  const size_t overhead = *taken(count, 1000, true) / count - 1000;  // the frames too
  const size_t largest = batch_bytes_max / count - overhead;
  const auto full = taken(count, largest, true);
  ASSERT_TRUE(full);
  EXPECT_LE(*full, batch_bytes_max);
  EXPECT_FALSE(taken(count, largest + 1, true));
  EXPECT_TRUE(taken(count, largest + 1, false)) << "they may stand in two";
}

}  // namespace result_test
}  // namespace castellan::controller
