// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/raft/connections.h"

#include <gtest/gtest.h>

namespace castellan::raft {
namespace connections_test {

constexpr NodeId one{1}, two{2};
MonotonicTime at(int64_t ms) { return {ms * 1'000'000}; }

TEST(Connections, await_one_answer_and_no_other) {
  Connections connections;
  EXPECT_TRUE(connections.ready(one, at(0)));
  connections.sent(one, 7, at(2000));
  EXPECT_FALSE(connections.ready(one, at(1999)));
  EXPECT_TRUE(connections.any_in_flight());
  EXPECT_EQ(connections.answered(6), std::nullopt);
  EXPECT_EQ(connections.answered(7), one);
  EXPECT_EQ(connections.answered(7), std::nullopt);
  EXPECT_TRUE(connections.ready(one, at(1)));
  EXPECT_FALSE(connections.any_in_flight());
}

TEST(Connections, an_answer_after_its_time_is_not_awaited_any_more) {
  Connections connections;
  connections.sent(one, 7, at(2000));
  connections.sent(two, 8, at(2001));
  EXPECT_TRUE(connections.expire(at(1999)).empty());
  EXPECT_EQ(connections.next_change(at(0)), at(2000));
  EXPECT_EQ(connections.expire(at(2000)), std::vector{one});
  EXPECT_TRUE(connections.ready(one, at(2000)));
  EXPECT_EQ(connections.answered(7), std::nullopt);
  EXPECT_TRUE(connections.any_in_flight());
  EXPECT_EQ(connections.answered(8), two);
}

TEST(Connections, who_failed_is_left_alone_for_exactly_that_long) {
  Connections connections;
  connections.back_off(one, at(20));
  EXPECT_TRUE(connections.backing_off(one, at(19)));
  EXPECT_FALSE(connections.ready(one, at(19)));
  EXPECT_FALSE(connections.backing_off(one, at(20)));
  EXPECT_TRUE(connections.ready(one, at(20)));
  // A new role awaits nothing that an earlier one asked; but a failure stays one, or each change of role would ask again at once.
  connections.back_off(one, at(50));
  connections.sent(two, 9, at(2000));
  connections.reset();
  EXPECT_FALSE(connections.ready(one, at(30)));
  EXPECT_TRUE(connections.ready(two, at(30)));
  EXPECT_EQ(connections.answered(9), std::nullopt);
}

}  // namespace connections_test
}  // namespace castellan::raft
