// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "protocol/wire/load_reports.h"

#include <gtest/gtest.h>

namespace castellan::wire {
namespace load_reports_test {

LoadReport sample() {
  return {
      .ends_listing = true, .used_bytes = 7, .free_bytes = -1, .replicas = {{{TopicId{Uuid{1, 2}}, 3}, 4, 5, true}}};
}

TEST(LoadReports, keep_their_bytes) {
  const std::vector report{RawTaggedField{.tag = 9, .bytes = {1}}, encode_load_report(sample())};
  EXPECT_EQ(to_hex(report[1].bytes),
            "02 00 00 00 00 00 00 00 07 ff ff ff ff ff ff ff ff ff ff ff ff ff ff ff ff "
            "00 00 00 00 00 00 00 01 00 00 00 00 00 00 00 02 00 00 00 03 "
            "00 00 00 00 00 00 00 04 00 00 00 00 00 00 00 05 01");
  EXPECT_EQ(decode_load_report(report).value(), sample());
  const std::vector request{encode_load_request({256, true, 85})};
  EXPECT_EQ(to_hex(request[0].bytes), "00 00 01 00 01 55");
  EXPECT_EQ(decode_load_request(request), (LoadRequest{256, true, 85}));
}

TEST(LoadReports, an_absent_field_is_no_error) {
  EXPECT_EQ(decode_load_report({}).value(), std::nullopt);
  EXPECT_EQ(decode_load_request({}), std::nullopt);
}

TEST(LoadReports, a_malformed_field_is_refused) {
  std::vector fields(4, encode_load_report(sample()));
  fields[0].bytes.clear();
  fields[1].bytes.pop_back();
  fields[2].bytes[1] = 0x80;   // negative used bytes
  fields[3].bytes[45] = 0x7f;  // a replica of exabytes
  for (const RawTaggedField& field : fields)
    EXPECT_EQ(decode_load_report({&field, 1}).error().code, ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(decode_load_request(std::vector{fields[0]}), std::nullopt);
  EXPECT_EQ(decode_load_request(std::vector{encode_load_request({0, true})}), std::nullopt);
  EXPECT_EQ(decode_load_request(std::vector{encode_load_request({1, true, 101})}), std::nullopt);
}

TEST(LoadReports, an_unlimited_file_system_is_reported_as_a_large_one) {
  EXPECT_GT(decode_load_report(std::vector{encode_load_report({.free_bytes = INT64_MAX})}).value()->free_bytes, 1e18);
}

}  // namespace load_reports_test
}  // namespace castellan::wire
