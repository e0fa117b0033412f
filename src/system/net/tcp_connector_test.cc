// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/tcp_connector.h"

#include <gtest/gtest.h>

#include <future>
#include <thread>

#include "system/net/test_port.h"

namespace castellan::net {
namespace tcp_connector_test {

using namespace std::chrono_literals;

class TcpConnectorTest : public testing::Test {
 protected:
  ~TcpConnectorTest() override {
    reactor_.stop();
    thread_.join();
  }
  Result<io::Endpoint> attempt(const std::string& host, uint16_t port, Duration timeout = 10s) {
    auto promise = std::make_shared<std::promise<Result<io::Endpoint>>>();
    connector_.try_to_connect({host, port}, timeout,
                              [promise](Result<io::Endpoint> result) { promise->set_value(std::move(result)); });
    return promise->get_future().get();
  }

  Reactor reactor_;
  TcpConnector connector_{reactor_, [](const std::string& host) -> Resolver::Addresses {
                            if (host == "unknown.test") return fail(ErrorCode::NETWORK_EXCEPTION, "no such name");
                            return std::vector<std::string>{"127.0.0.3", "127.0.0.2", "127.0.0.1"};
                          }};
  std::thread thread_{[this] { reactor_.run(); }};
};

TEST_F(TcpConnectorTest, an_open_port_accepts_and_says_where) {
  const TestPort port(TestPort::accepts);
  for (const char* host : {"127.0.0.1", "three.test"}) {
    const auto where = attempt(host, port.number);
    ASSERT_TRUE(where) << where.error().message;
    EXPECT_EQ(*where, (io::Endpoint{"127.0.0.1", port.number}));
  }
}

TEST_F(TcpConnectorTest, a_port_without_a_listener_refuses) {
  const TestPort port(TestPort::refuses);
  const auto where = attempt("127.0.0.1", port.number);
  ASSERT_FALSE(where);
  EXPECT_EQ(where.error().code, ErrorCode::BROKER_NOT_AVAILABLE);
  EXPECT_NE(where.error().message.find(std::to_string(port.number)), std::string::npos);
}

TEST_F(TcpConnectorTest, silence_is_no_refusal) {
  const TestPort port(TestPort::drops);
  const auto where = attempt("127.0.0.1", port.number, 100ms);
  ASSERT_FALSE(where);
  EXPECT_EQ(where.error().code, ErrorCode::REQUEST_TIMED_OUT);
}

TEST_F(TcpConnectorTest, a_silent_address_is_followed_by_the_next_one) {
  const TestPort port(TestPort::accepts), silent(TestPort::drops, "127.0.0.3", port.number);
  EXPECT_EQ(attempt("three.test", port.number).value().host, "127.0.0.1");
}

TEST_F(TcpConnectorTest, a_name_refuses_only_if_all_its_addresses_do) {
  const TestPort port(TestPort::refuses);
  EXPECT_EQ(attempt("three.test", port.number).error().code, ErrorCode::BROKER_NOT_AVAILABLE);
  const TestPort silent(TestPort::drops, "127.0.0.3", port.number);
  EXPECT_EQ(attempt("three.test", port.number, 400ms).error().code, ErrorCode::REQUEST_TIMED_OUT);
  EXPECT_EQ(attempt("unknown.test", port.number).error().code, ErrorCode::NETWORK_EXCEPTION);
}

TEST(Dialer, doubles_the_time_of_each_silent_address_in_each_round) {
  const TestPort first(TestPort::drops), second(TestPort::drops, "127.0.0.2", first.number);
  io::Dialer dialer({"127.0.0.1", "no address", "127.0.0.2"}, first.number);
  std::string turns;
  for (io::Dialer::Time now; now.time_since_epoch() < 2s; now = dialer.deadline()) {
    ASSERT_EQ(dialer.advance(now).value(), std::nullopt);
    turns += fmt::format("{}:{} ", dialer.address().back(), (dialer.deadline() - now) / 1ms);
  }
  EXPECT_EQ(turns, "1:300 2:300 1:600 2:600 1:1200 ");
}

}  // namespace tcp_connector_test
}  // namespace castellan::net
