// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/recent_rate.h"

#include <gtest/gtest.h>

namespace castellan::quorum {
namespace recent_rate_test {

using namespace std::chrono_literals;

MonotonicTime at(Duration time) { return MonotonicTime{time.count()}; }

TEST(RecentRate, is_what_there_was_a_second) {
  RecentRate rate;
  EXPECT_EQ(rate.per_second(at(1s)), 0);
  for (int second = 1; second <= 45; ++second) rate.record(at(std::chrono::seconds(second)), 4);
  EXPECT_NEAR(rate.per_second(at(46s)), 4, 0.1);
}

TEST(RecentRate, a_start_is_no_peak_and_what_is_over_is_forgotten) {
  RecentRate rate;
  rate.record(at(1s), 60);
  EXPECT_DOUBLE_EQ(rate.per_second(at(1s)), 2);
  EXPECT_DOUBLE_EQ(rate.per_second(at(41s)), 1.5);
  EXPECT_EQ(rate.per_second(at(61s)), 0);
}

}  // namespace recent_rate_test
}  // namespace castellan::quorum
