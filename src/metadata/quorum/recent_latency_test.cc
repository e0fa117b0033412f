// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/recent_latency.h"

#include <gtest/gtest.h>

namespace castellan::quorum {
namespace recent_latency_test {

using namespace std::chrono_literals;

MonotonicTime at(Duration time) { return MonotonicTime{time.count()}; }

TEST(RecentLatency, is_nothing_before_anything_was_measured) { EXPECT_FALSE(RecentLatency().read(at(1s))); }

TEST(RecentLatency, is_the_average_and_the_highest) {
  RecentLatency latency;
  latency.record(at(1s), 1ms);
  latency.record(at(2s), 4ms);
  latency.record(at(3s), 1ms);
  const auto read = latency.read(at(3s));
  ASSERT_TRUE(read);
  EXPECT_DOUBLE_EQ(read->average_ms, 2);
  EXPECT_DOUBLE_EQ(read->max_ms, 4);
}

TEST(RecentLatency, forgets_what_is_a_minute_old_and_keeps_what_is_half_a_minute_old) {
  RecentLatency latency;
  latency.record(at(1s), 8ms);
  latency.record(at(32s), 2ms);
  EXPECT_DOUBLE_EQ(latency.read(at(50s))->max_ms, 8);
  EXPECT_DOUBLE_EQ(latency.read(at(61s))->max_ms, 2);
  EXPECT_FALSE(latency.read(at(95s)));
  latency.record(at(100s), 3ms);
  EXPECT_DOUBLE_EQ(latency.read(at(100s))->average_ms, 3);
}

}  // namespace recent_latency_test
}  // namespace castellan::quorum
