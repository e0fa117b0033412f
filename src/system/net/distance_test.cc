// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/distance.h"

#include <gtest/gtest.h>

namespace castellan::net {
namespace distance_test {

using namespace std::chrono_literals;

TEST(Distance, a_near_peer_gets_the_minimum_timeout_and_a_far_one_a_multiple_of_its_round_trip) {
  Distance distance;
  EXPECT_EQ(distance.timeout(20ms), 20ms);
  distance.connected_in(1ms);
  EXPECT_EQ(distance.timeout(20ms), 20ms);
  distance.connected_in(80ms);
  EXPECT_EQ(distance.timeout(20ms), 320ms);
}

TEST(Distance, one_quick_connection_does_not_make_a_far_peer_near) {
  Distance distance;
  distance.connected_in(80ms);
  distance.connected_in(8ms);
  EXPECT_GT(distance.timeout(20ms), 200ms);
  for (int i = 0; i < 100; ++i) distance.connected_in(1ms);
  EXPECT_EQ(distance.timeout(20ms), 20ms);
}

}  // namespace distance_test
}  // namespace castellan::net
