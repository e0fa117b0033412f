// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/produce_consume/arguments.h"
#include "tools/usage/point_in_time.h"

#include <gtest/gtest.h>

namespace castellan::cli::records {
namespace arguments_test {

TEST(ConsumeArguments, a_time_is_an_age_a_date_or_a_timestamp) {
  constexpr int64_t now = 1'700'000'000'000;  // 2023-11-14T22:13:20Z
  const std::pair<const char*, int64_t> cases[] = {{"10m", now - 600'000},
                                                   {"99999d", 0},
                                                   {"0", 0},
                                                   {"1700000000123", now + 123},
                                                   {"2023-11-14", now - 80'000'000},
                                                   {"2023-11-14 22:13", now - 20'000},
                                                   {"2023-11-14T22:13:20.5Z", now + 500},
                                                   {"2023-11-14T22:13:20.012345", now + 12},
                                                   {"2023-11-14T17:13:20-05:00", now}};
  for (const auto& [text, time] : cases) EXPECT_EQ(usage::parse_point_in_time(text, now).value_or(-1), time) << text;
  for (const char* text :
       {"", "-1", "30", "20270105", "1700000000", "2023-02-30", "2023-11-14T25:00", "1M", "9999999999999999d"})
    EXPECT_FALSE(usage::parse_point_in_time(text, now)) << text;
}

TEST(ConsumeArguments, only_known_escapes_are_replaced) {
  EXPECT_EQ(unescaped(R"(a\n\t\\n\x41\0)"), std::string("a\n\t\\nA\0", 7));
  EXPECT_EQ(unescaped(R"(\q\xZ1\x4\)"), R"(\q\xZ1\x4\)");
}

}  // namespace arguments_test
}  // namespace castellan::cli::records
