// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/tcp_connector.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <future>
#include <thread>

namespace castellan::net {
namespace tcp_connector_test {

using namespace std::chrono_literals;

// A socket on a free port of 127.0.0.1 that nobody accepts from.
class Port {
 public:
  explicit Port(std::optional<int> backlog) : socket_(::socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address{
        .sin_family = AF_INET, .sin_port = 0, .sin_addr = {.s_addr = htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
    socklen_t size = sizeof address;
    EXPECT_EQ(::bind(socket_, reinterpret_cast<sockaddr*>(&address), size), 0);
    EXPECT_EQ(::getsockname(socket_, reinterpret_cast<sockaddr*>(&address), &size), 0);
    if (backlog) {
      EXPECT_EQ(::listen(socket_, *backlog), 0);
    }
    number = ntohs(address.sin_port);
  }
  ~Port() { ::close(socket_); }
  uint16_t number = 0;

 private:
  int socket_;
};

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
  TcpConnector connector_{reactor_};
  std::thread thread_{[this] { reactor_.run(); }};
};

TEST_F(TcpConnectorTest, an_open_port_accepts_and_says_where) {
  const Port port(5);
  for (const char* host : {"127.0.0.1", "localhost"}) {
    const auto where = attempt(host, port.number);
    ASSERT_TRUE(where) << where.error().message;
    EXPECT_EQ(*where, (io::Endpoint{"127.0.0.1", port.number}));
  }
}

TEST_F(TcpConnectorTest, a_port_without_a_listener_refuses) {
  const Port port(std::nullopt);
  const auto where = attempt("127.0.0.1", port.number);
  ASSERT_FALSE(where);
  EXPECT_EQ(where.error().code, ErrorCode::BROKER_NOT_AVAILABLE);
  EXPECT_NE(where.error().message.find(std::to_string(port.number)), std::string::npos);
}

TEST_F(TcpConnectorTest, silence_is_no_refusal) {
  const Port port(0);
  Result<io::Endpoint> where = io::Endpoint{};
  // Nobody accepts, so its queue is full soon, and the kernel drops what comes then.
  for (int i = 0; i < 10 && where; ++i) where = attempt("127.0.0.1", port.number, 100ms);
  ASSERT_FALSE(where);
  EXPECT_EQ(where.error().code, ErrorCode::REQUEST_TIMED_OUT);
}

}  // namespace tcp_connector_test
}  // namespace castellan::net
