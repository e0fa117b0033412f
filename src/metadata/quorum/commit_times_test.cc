// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/commit_times.h"

#include <gtest/gtest.h>

namespace castellan::quorum {
namespace commit_times_test {

MonotonicTime ms(int64_t count) { return MonotonicTime{} + std::chrono::milliseconds(count); }

TEST(CommitTimes, a_reader_is_as_current_as_the_last_high_watermark_that_it_has_reached) {
  CommitTimes times;
  EXPECT_EQ(times.last_time_at(Offset{10}), CommitTimes::unknown);
  times.add(Offset{10}, ms(1000), ms(1500));
  times.add(Offset{10}, ms(2000), ms(2500));
  times.add(Offset{20}, ms(3000), ms(3500));
  times.add(Offset{15}, ms(4000), ms(4500));
  EXPECT_EQ(times.last_time_at(Offset{9}), CommitTimes::unknown);
  EXPECT_EQ(times.last_time_at(Offset{19}), ms(2000));
  EXPECT_EQ(times.last_time_at(Offset{20}), ms(3000));
}

TEST(CommitTimes, the_only_voter_is_current_until_it_commits_more_or_resigns) {
  CommitTimes times;
  times.add(Offset{10}, MonotonicTime::never(), ms(1000));
  EXPECT_EQ(times.last_time_at(Offset{10}), MonotonicTime::never());
  times.add(Offset{11}, MonotonicTime::never(), ms(5000));
  EXPECT_EQ(times.last_time_at(Offset{10}), ms(5000));
  times.end(ms(7000));
  EXPECT_EQ(times.last_time_at(Offset{11}), ms(7000));
}

TEST(CommitTimes, a_busy_quorum_keeps_its_recent_past) {
  CommitTimes times;
  for (int64_t time = 0; time < 200'000; ++time) times.add(Offset{time}, ms(time), ms(time));
  EXPECT_GE(times.last_time_at(Offset{150'000}), ms(149'900));
  EXPECT_LE(times.last_time_at(Offset{150'000}), ms(150'000));
  EXPECT_EQ(times.last_time_at(Offset{1000}), CommitTimes::unknown);
}

}  // namespace commit_times_test
}  // namespace castellan::quorum
