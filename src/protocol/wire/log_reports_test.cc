// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "protocol/wire/log_reports.h"

#include <gtest/gtest.h>

namespace castellan::wire {
namespace log_reports_test {

const LogReport sample{.partition = {TopicId{Uuid{1, 2}}, 3},
                       .leader_epoch = 4,
                       .condition = LogCondition::damaged,
                       .end = {.last_epoch = 5, .last_epoch_start = 6, .offset = 7}};

TEST(LogReports, keep_their_bytes) {
  const std::vector fields{RawTaggedField{.tag = 9, .bytes = {1}}, encode_log_reports({&sample, 1})};
  EXPECT_EQ(to_hex(fields[1].bytes),
            "00 00 00 00 00 00 00 01 00 00 00 00 00 00 00 02 "
            "00 00 00 03 00 00 00 04 01 "
            "00 00 00 05 00 00 00 00 00 00 00 06 00 00 00 00 00 00 00 07");
  EXPECT_EQ(decode_log_reports(fields).value(), std::vector{sample});
}

TEST(LogReports, an_empty_field_differs_from_none) {
  EXPECT_EQ(decode_log_reports({}).value(), std::nullopt);
  EXPECT_EQ(decode_log_reports(std::vector{encode_log_reports({})}).value(), std::vector<LogReport>{});
}

TEST(LogReports, a_malformed_field_is_refused) {
  constexpr size_t condition_at = 24;
  constexpr size_t offset_at = 37;
  std::vector fields(3, encode_log_reports({&sample, 1}));
  fields[0].bytes.pop_back();
  fields[1].bytes[condition_at] = 4;
  fields[2].bytes[offset_at] = 0x80;
  for (const RawTaggedField& field : fields)
    EXPECT_EQ(decode_log_reports({&field, 1}).error().code, ErrorCode::INVALID_REQUEST);
}

}  // namespace log_reports_test
}  // namespace castellan::wire
