// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/heartbeat_keeper.h"

#include <gtest/gtest.h>

#include "protocol/wire/messages/broker_heartbeat_request.h"
#include "protocol/wire/messages/broker_heartbeat_response.h"

namespace castellan::node {
namespace heartbeat_keeper_test {

using namespace std::chrono_literals;

class HeartbeatKeeperTest : public testing::Test, private io::ControllerChannel, private io::Clock {
 protected:
  void heartbeat(const wire::BrokerHeartbeatRequest& request = {}) {
    keeper_.ask<wire::BrokerHeartbeatResponse>(request, 1, [](const auto&) {});
  }
  // The reactor's timers are real and run in the order of their deadlines; the keeper's clock stands still meanwhile.
  int repeated_after(Duration time) {
    now_ = now_ + time;
    reactor_.post([this] { reactor_.after(5ms, [this] { reactor_.stop(); }); });
    reactor_.run();
    return repeated_;
  }

  int forwarded_ = 0;
  int repeated_ = 0;
  net::Reactor reactor_;
  HeartbeatKeeper keeper_{*this, reactor_, *this, 2ms, [this](const io::ControllerRequest&) { ++repeated_; }};

 private:
  void call(io::ControllerRequest /*request*/, Callback /*done*/) override { ++forwarded_; }
  MonotonicTime monotonic() const override { return now_; }
  WallTime wall() const override { return {}; }

  MonotonicTime now_{1};
};

TEST_F(HeartbeatKeeperTest, repeats_nothing_while_heartbeats_are_on_time) {
  heartbeat();
  EXPECT_EQ(repeated_after(2ms), 0);
  EXPECT_EQ(forwarded_, 1);
}

TEST_F(HeartbeatKeeperTest, repeats_the_last_heartbeat_while_the_next_is_late) {
  heartbeat();
  EXPECT_GE(repeated_after(10s), 2);
}

TEST_F(HeartbeatKeeperTest, lets_a_broker_that_hangs_be_fenced) {
  heartbeat();
  EXPECT_EQ(repeated_after(HeartbeatKeeper::longest_stall), 0);
}

TEST_F(HeartbeatKeeperTest, repeats_nothing_for_a_broker_that_asks_to_shut_down) {
  heartbeat();
  heartbeat({.want_shut_down = true});
  EXPECT_EQ(repeated_after(10s), 0);
}

TEST_F(HeartbeatKeeperTest, repeats_nothing_after_a_stop) {
  keeper_.stop();
  heartbeat();
  EXPECT_EQ(repeated_after(10s), 0);
}

}  // namespace heartbeat_keeper_test
}  // namespace castellan::node
