// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/listener_group.h"

#include "system/net/listener_testing.h"

namespace castellan::net {
namespace listener_group_test {

class ListenerGroupTest : public ListenerTest {
 protected:
  void open_two(const ConnectionLimits& limits, bool privileged = false, int64_t request_bytes = -1) {
    ListenerOptions options{.name = "OTHER", .host = "127.0.0.1", .limits = limits};
    options.group = std::make_shared<ListenerGroup>(request_bytes);
    options.privileged = privileged;
    other_ = std::move(*Listener::open(reactor_, options, sink_));
    other_->start();
    options.privileged = false;
    open(options);
  }
  static bool gets_response(Client& client) {
    client.send(frame(1));
    return correlation(client.response()) == 1;
  }
  static std::unique_ptr<Client> served_by(const Listener& listener) {
    auto client = std::make_unique<Client>(listener.port());
    EXPECT_TRUE(gets_response(*client));
    return client;
  }
  // The loop has seen whatever was sent to it before.
  static void settle(Client& client) {
    for (int turn = 0; turn < 5; ++turn) EXPECT_TRUE(gets_response(client));
  }

  std::unique_ptr<Listener> other_;
};

TEST_F(ListenerGroupTest, a_connection_waits_for_a_place_that_another_listener_has) {
  open_two({.of_group = 1});
  auto first = served_by(*listener_);
  Client second(other_->port());
  second.send(frame(2));
  settle(*first);
  in_loop([&] { EXPECT_EQ(other_->connections(), 0u); });
  first.reset();
  EXPECT_EQ(correlation(second.response()), 2);
}

TEST_F(ListenerGroupTest, the_longest_silent_makes_way_for_the_privileged_listener) {
  open_two({.of_group = 2}, true);
  const auto busy = served_by(*listener_), silent = served_by(*listener_);
  settle(*busy);
  const auto broker = served_by(*other_);
  EXPECT_EQ(sink_.closed, 1);
  EXPECT_TRUE(gets_response(*busy));
  const auto second = served_by(*other_), beyond_the_limit = served_by(*other_);
  EXPECT_EQ(sink_.closed, 2);
  EXPECT_TRUE(gets_response(*broker));
}

TEST_F(ListenerGroupTest, the_privileged_listener_is_held_to_its_own_limit_and_not_to_the_common_rate) {
  open_two({.all = 1, .per_second_of_group = 0}, true);
  const auto broker = served_by(*other_);
  const Client second(other_->port()), client(listener_->port());
  settle(*broker);
  in_loop([&] { EXPECT_EQ(other_->connections() + listener_->connections(), 1u); });
}

TEST_F(ListenerGroupTest, the_connections_of_an_address_count_together) {
  open_two({.of_one_address = 1});
  const auto first = served_by(*listener_);
  Client second(other_->port());
  EXPECT_FALSE(gets_response(second));
}

TEST_F(ListenerGroupTest, a_large_request_waits_for_memory_until_the_one_before_is_whole_or_gone) {
  std::atomic<int> large_ones = 0;
  sink_.handler = [&](Request request) {
    large_ones += request.start().correlation_id == 7;
    Sink::respond(std::move(request));
  };
  open_two({}, false, 10'000);
  const Bytes large = frame(7, Bytes(10'000));
  const auto small = served_by(*listener_);
  for (const bool gone : {false, true}) {
    large_ones = 0;
    auto slow = served_by(*listener_), disconnects = served_by(*other_), waits = served_by(*other_);
    slow->send(BytesView(large).first(100));
    settle(*small);
    disconnects->send(BytesView(large).first(100));
    disconnects.reset();
    waits->send(large);
    settle(*small);
    EXPECT_EQ(large_ones, 0);
    if (gone) {
      slow.reset();
    } else {
      slow->send(BytesView(large).subspan(100));
      EXPECT_EQ(correlation(slow->response()), 7);
    }
    EXPECT_EQ(correlation(waits->response()), 7);
  }
}

}  // namespace listener_group_test
}  // namespace castellan::net
