// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/reactor.h"

#include <gtest/gtest.h>

namespace castellan::net {
namespace reactor_test {

TEST(Reactor, rings_at_the_earliest_deadline_armed) {
  Reactor reactor;
  int rings = 0;
  reactor.on_alarm([&] {
    ++rings;
    reactor.stop();
  });
  const MonotonicTime now{std::chrono::steady_clock::now().time_since_epoch().count()};
  reactor.arm(now + std::chrono::hours(1));
  reactor.arm(now + std::chrono::milliseconds(1));
  reactor.run();
  EXPECT_EQ(rings, 1);
}

TEST(Reactor, does_later_what_is_for_later) {
  Reactor reactor;
  std::string order;
  reactor.post([&] {
    reactor.after(std::chrono::milliseconds(2), [&] {
      order += "later";
      reactor.stop();
    });
    order += "now ";
  });
  reactor.run();
  EXPECT_EQ(order, "now later");
}

TEST(Reactor, forgets_what_was_for_later_when_it_ends) {
  auto held = std::make_shared<int>();
  {
    Reactor reactor;
    reactor.post([&] {
      reactor.after(std::chrono::hours(1), [held] { FAIL() << "it came to be done"; });
      reactor.stop();
    });
    reactor.run();
    EXPECT_EQ(held.use_count(), 2);
  }
  EXPECT_EQ(held.use_count(), 1);
}

}  // namespace reactor_test
}  // namespace castellan::net
