// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "protocol/wire/directory_reports.h"

#include <gtest/gtest.h>

namespace castellan::wire {
namespace directory_reports_test {

TEST(DirectoryReports, loads_are_decoded_only_if_they_are_complete_and_in_range) {
  const std::vector<DirectoryLoad> loads{{false, 100, 50, 8, 5, 20, {{{TopicId{Uuid{1, 2}}, 3}, 4}}}};
  std::vector fields{encode_directory_loads(loads)};
  EXPECT_EQ(decode_directory_loads(fields), loads);
  for (fields[0].bytes.pop_back(); !fields[0].bytes.empty(); fields[0].bytes.pop_back())
    EXPECT_FALSE(decode_directory_loads(fields));
  EXPECT_FALSE(decode_directory_loads({}));
  for (const auto& invalid : {std::vector<DirectoryLoad>(513), std::vector{DirectoryLoad{.free_bytes = -1}}})
    EXPECT_FALSE(decode_directory_loads(std::vector{encode_directory_loads(invalid)}));
}

TEST(DirectoryReports, details_are_decoded_only_if_they_are_complete) {
  const DirectoryDetails details{7, {"t-0", "u-1"}};
  std::vector fields{encode_directory_details(details)};
  EXPECT_EQ(decode_directory_details(fields), details);
  fields[0].bytes.pop_back();
  EXPECT_FALSE(decode_directory_details(fields));
  fields[0].bytes.clear();
  EXPECT_FALSE(decode_directory_details(fields));
}

}  // namespace directory_reports_test
}  // namespace castellan::wire
