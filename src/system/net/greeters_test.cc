// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/greeters.h"

#include <gtest/gtest.h>

#include <latch>

namespace castellan::net {
namespace greeters_test {

TEST(Greeters, a_step_that_waits_is_withdrawn_with_what_it_holds_and_one_that_runs_is_not) {
  std::latch runs(1);
  std::latch may_end(1);
  Reactor reactor;
  Greeters greeters(1);
  const auto slow = [&] {
    runs.count_down();
    may_end.wait();
  };
  greeters.run(reactor, &slow, slow, [&] { reactor.stop(); }, false);
  runs.wait();
  for (const bool begun : {false, true}) {
    const auto connection = std::make_shared<int>();
    greeters.run(reactor, connection.get(), [] { ADD_FAILURE(); }, [connection] {}, begun);
    EXPECT_TRUE(greeters.withdraw(connection.get()));
    EXPECT_EQ(connection.use_count(), 1);
  }
  EXPECT_FALSE(greeters.withdraw(&slow));
  may_end.count_down();
  reactor.run();
}

}  // namespace greeters_test
}  // namespace castellan::net
