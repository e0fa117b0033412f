// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/transaction/connection_order.h"

#include <gtest/gtest.h>

namespace castellan::transaction {
namespace connection_order_test {

using enum ConnectionOrder::Kind;

TEST(ConnectionOrderTest, only_an_older_connection_of_the_same_sender_is_late) {
  ConnectionOrder order;
  EXPECT_FALSE(order.is_late(add_or_end, "id", {1, 0}, 5));
  EXPECT_FALSE(order.is_late(add_or_end, "id", {1, 0}, 5));
  EXPECT_TRUE(order.is_late(add_or_end, "id", {1, 0}, 4));
  EXPECT_FALSE(order.is_late(add_or_end, "id", {1, 1}, 4));
  EXPECT_FALSE(order.is_late(add_or_end, "other", {1, 0}, 4));
  EXPECT_FALSE(order.is_late(offset_commit, "id", {1, 0}, 4));
}

TEST(ConnectionOrderTest, it_forgets_only_senders_that_have_been_silent) {
  ConnectionOrder order;
  order.is_late(init, "silent", {}, 5);
  order.is_late(init, "active", {}, 5);
  for (int64_t other = 0; other < 120'000; ++other) {
    order.is_late(add_or_end, "other", {other, 0}, 1);
    if (other % 40'000 == 0) order.is_late(init, "active", {}, 4);
  }
  EXPECT_TRUE(order.is_late(init, "active", {}, 4));
  EXPECT_FALSE(order.is_late(init, "silent", {}, 4));
}

}  // namespace connection_order_test
}  // namespace castellan::transaction
