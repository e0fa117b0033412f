// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/handshake_pool.h"

#include <gtest/gtest.h>

#include <latch>

namespace castellan::net {
namespace handshake_pool_test {

TEST(HandshakePool, a_step_that_waits_is_withdrawn_with_what_it_holds_and_one_that_runs_is_not) {
  std::latch runs(1);
  std::latch may_end(1);
  Reactor reactor;
  HandshakePool handshake_pool(1);
  const auto slow = [&] {
    runs.count_down();
    may_end.wait();
  };
  handshake_pool.run(reactor, &slow, slow, [&] { reactor.stop(); }, false);
  runs.wait();
  for (const bool begun : {false, true}) {
    const auto connection = std::make_shared<int>();
    handshake_pool.run(reactor, connection.get(), [] { ADD_FAILURE(); }, [connection] {}, begun);
    EXPECT_TRUE(handshake_pool.withdraw(connection.get()));
    EXPECT_EQ(connection.use_count(), 1);
  }
  EXPECT_FALSE(handshake_pool.withdraw(&slow));
  may_end.count_down();
  reactor.run();
}

}  // namespace handshake_pool_test
}  // namespace castellan::net
