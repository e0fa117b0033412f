// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/raft/gathering.h"

#include <gtest/gtest.h>

#include <utility>
#include <vector>

namespace castellan::raft {
namespace gathering_test {

using std::chrono::milliseconds;

MonotonicTime at(int64_t ms) { return {ms * 1'000'000}; }

// As many were just answered, at 0 ms; the patience is 10 ms.
Gathering after_commit_of(size_t requests) {
  Gathering gathering(milliseconds(10));
  gathering.came(requests, at(0));
  gathering.written();
  gathering.committed(at(0));
  return gathering;
}

TEST(Gathering, waits_for_as_many_as_were_answered) {
  Gathering gathering = after_commit_of(3);
  EXPECT_EQ(gathering.until(), at(10));
  gathering.came(2, at(1));
  EXPECT_EQ(gathering.awaited(), 1u);
  gathering.came(1, at(2));
  EXPECT_EQ(gathering.until(), at(0));
}

TEST(Gathering, waits_longer_while_they_come_and_not_for_ever) {
  Gathering gathering = after_commit_of(16);
  gathering.came(1, at(9));
  EXPECT_EQ(gathering.until(), at(19));
  gathering.came(1, at(18));
  EXPECT_EQ(gathering.until(), at(28));
  gathering.came(1, at(27));
  EXPECT_EQ(gathering.until(), at(30));
}

TEST(Gathering, who_comes_late_is_not_held_up) {
  Gathering gathering = after_commit_of(2);
  gathering.came(1, at(10));
  EXPECT_EQ(gathering.until(), at(10));
}

// Half of those who are answered stay away each time, and others come when it is over.
TEST(Gathering, in_vain_it_is_left_out_more_and_more_often) {
  Gathering gathering = after_commit_of(4);
  std::vector<int> pauses;
  int without = 0;
  for (int commit = 0; commit < 200; ++commit) {
    const bool waits = gathering.awaited() > 0;
    if (waits) pauses.push_back(std::exchange(without, 0));
    else ++without;
    gathering.came(waits ? 2 : 4, at(50));
    gathering.written();
    gathering.committed(at(50));
  }
  EXPECT_EQ(pauses, (std::vector<int>{0, 1, 2, 4, 8, 16, 32, 32, 32, 32}));
}

// Fifteen waited while a single one was answered, and that one stays away.
TEST(Gathering, one_that_stays_away_does_not_end_it_for_the_others) {
  Gathering gathering(milliseconds(10));
  gathering.came(1, at(1));
  gathering.written();
  gathering.came(15, at(2));
  gathering.committed(at(3));
  EXPECT_EQ(gathering.awaited(), 1u);
  gathering.written();
  gathering.committed(at(20));
  EXPECT_EQ(gathering.awaited(), 15u);
}

}  // namespace gathering_test
}  // namespace castellan::raft
