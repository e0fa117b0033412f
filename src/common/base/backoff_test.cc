// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/base/backoff.h"

#include <gtest/gtest.h>

namespace castellan::backoff_test {

using namespace std::chrono_literals;

TEST(Backoff, doubles_up_to_its_limit) {
  Duration pause{};
  for (int retries = 0; const Duration expected : {3s, 6s, 12s, 20s, 20s}) {
    pause = next_backoff(pause, 3s, 20s);
    EXPECT_EQ(pause, expected);
    EXPECT_EQ(exponential_backoff(retries++, 3s, 20s), expected);
  }
}

TEST(Backoff, the_limit_applies_to_the_first_pause) {
  EXPECT_EQ(exponential_backoff(0, 5s, 1s), 1s);
  EXPECT_EQ(next_backoff({}, 5s, 1s), 1s);
}

TEST(Backoff, extreme_values_do_not_overflow) {
  EXPECT_EQ(exponential_backoff(INT64_MAX, 1h, Duration::max()), Duration::max());
  EXPECT_EQ(exponential_backoff(INT64_MAX, 0s, 1s), 0s);
  EXPECT_EQ(exponential_backoff(-1, 1s, 2s), 1s);
  EXPECT_EQ(next_backoff(Duration::max(), 1s, Duration::max()), Duration::max());
}

}  // namespace castellan::backoff_test
