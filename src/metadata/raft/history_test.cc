// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/raft/history.h"

#include <gtest/gtest.h>

namespace castellan::raft {
namespace history_test {

constexpr Offset bootstrap{-1};

class HistoryTest : public testing::Test {
 protected:
  HistoryTest() {
    history.add(bootstrap, 1);
    history.add(Offset{5}, 2);
    history.add(Offset{9}, 3);
  }
  // What is in force at an offset; 0 for nothing.
  int at(int64_t offset) const {
    const auto entry = history.at(Offset{offset});
    return entry ? entry->value : 0;
  }

  History<int> history;
};

TEST_F(HistoryTest, a_value_is_in_force_from_its_own_offset_to_the_next_one) {
  EXPECT_EQ(at(-1), 1);
  EXPECT_EQ(at(4), 1);
  EXPECT_EQ(at(5), 2);
  EXPECT_EQ(at(8), 2);
  EXPECT_EQ(at(100), 3);
  EXPECT_EQ(history.last()->offset, Offset{9});
}

TEST_F(HistoryTest, what_is_cut_off_the_log_is_in_force_no_more) {
  history.truncate_to(Offset{9});
  EXPECT_EQ(at(100), 2);
  history.truncate_to(Offset{0});
  EXPECT_EQ(at(100), 1) << "the bootstrap snapshot's stays: no log holds it";
  history.add(Offset{3}, 4);
  EXPECT_EQ(at(100), 4);
}

TEST_F(HistoryTest, a_new_beginning_keeps_what_is_in_force_there) {
  history.forget_before(Offset{7});
  EXPECT_EQ(at(4), 0);
  EXPECT_EQ(at(7), 2);
  EXPECT_EQ(at(9), 3);
  history.forget_before(Offset{100});
  EXPECT_EQ(at(100), 3);
  history.clear();
  EXPECT_FALSE(history.last());
}

}  // namespace history_test
}  // namespace castellan::raft
