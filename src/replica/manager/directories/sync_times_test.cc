// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/directories/sync_times.h"

#include <gtest/gtest.h>

namespace castellan::store {
namespace sync_times_test {

using namespace std::chrono_literals;

TEST(SyncTimesTest, a_disk_is_slow_after_many_slow_syncs_and_for_two_minutes_at_most) {
  const MonotonicTime start = MonotonicTime{} + 1h;
  SyncTimes times;
  for (int i = 0; i < 29; ++i) times.add(start, 150ms);
  EXPECT_EQ(times.slow_mean(start), std::nullopt);
  times.add(start + 61s, 150ms);
  EXPECT_EQ(times.slow_mean(start + 119s), 150ms);
  EXPECT_EQ(times.slow_mean(start + 120s), std::nullopt);
  for (int i = 0; i < 20; ++i) times.add(start + 62s, 1ms);
  EXPECT_EQ(times.slow_mean(start + 62s), std::nullopt);
}

}  // namespace sync_times_test
}  // namespace castellan::store
