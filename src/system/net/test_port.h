// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// For tests: a loopback port that never responds to a request.

#pragma once

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

namespace castellan::net {

class TestPort {
 public:
  enum Behaviour : uint8_t { accepts, refuses, drops };

  explicit TestPort(Behaviour behaviour, const char* host = "127.0.0.1", uint16_t port = 0) {
    sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {::inet_addr(host)}};
    auto* generic = reinterpret_cast<sockaddr*>(&address);
    socklen_t size = sizeof address;
    EXPECT_EQ(::bind(socket_, generic, size), 0);
    EXPECT_EQ(::getsockname(socket_, generic, &size), 0);
    number = ntohs(address.sin_port);
    if (behaviour == refuses) return;
    EXPECT_EQ(::listen(socket_, behaviour == drops ? 0 : 16), 0);
    if (behaviour == accepts) return;
    // The kernel drops connections while the queue is full.
    EXPECT_EQ(::connect(filler_, generic, size), 0);
    pollfd queued{.fd = socket_, .events = POLLIN};
    EXPECT_EQ(::poll(&queued, 1, 10'000), 1);
  }
  ~TestPort() {
    ::close(socket_);
    ::close(filler_);
  }
  TestPort(const TestPort&) = delete;
  TestPort& operator=(const TestPort&) = delete;

  uint16_t number = 0;

 private:
  int socket_ = ::socket(AF_INET, SOCK_STREAM, 0);
  int filler_ = ::socket(AF_INET, SOCK_STREAM, 0);
};

}  // namespace castellan::net
