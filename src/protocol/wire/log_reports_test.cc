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

TEST(LogReports, histories_have_their_own_field) {
  std::vector reports{sample};
  reports[0].history = {.is_incomplete = true, .high_watermark = 3, .earlier_epochs = {{2, 1}}};
  const std::vector fields{encode_log_reports(reports), encode_log_histories(reports)};
  EXPECT_EQ(fields[0].bytes, encode_log_reports({&sample, 1}).bytes);
  EXPECT_EQ(to_hex(fields[1].bytes), "01 00 00 00 00 00 00 00 03 01 00 00 00 02 00 00 00 00 00 00 00 01");
  EXPECT_EQ(decode_log_reports(fields).value(), reports);
}

TEST(LogReports, each_flag_of_the_previous_release_means_incomplete) {
  for (const uint8_t flags : {2, 4, 6}) {
    std::vector fields{encode_log_reports({&sample, 1}), encode_log_histories({&sample, 1})};
    fields[1].bytes[0] = flags;
    EXPECT_TRUE(decode_log_reports(fields).value()->front().history.is_incomplete);
  }
}

TEST(LogReports, a_malformed_history_is_refused) {
  constexpr size_t count_at = 9;
  std::vector histories(5, encode_log_histories({&sample, 1}));
  histories[0].bytes.clear();
  histories[1].bytes[count_at] = 1;
  histories[2].bytes[count_at] = 0x80;
  histories[3].bytes[1] = 0x80;  // a negative high watermark
  histories[4].bytes[1] = 1;     // one above the log end
  for (const RawTaggedField& history : histories) {
    const std::vector fields{encode_log_reports({&sample, 1}), history};
    EXPECT_EQ(decode_log_reports(fields).error().code, ErrorCode::INVALID_REQUEST);
  }
}

}  // namespace log_reports_test
}  // namespace castellan::wire
