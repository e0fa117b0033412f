// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "client/records/network.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

namespace castellan::client::records {
namespace network_test {

// A metadata response does that when the client turns to another broker.
TEST(Network, a_link_that_a_callback_adds_gets_no_events_of_another_link) {
  // The port is bound and does not listen, so each connection is refused.
  const int socket = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  socklen_t size = sizeof address;
  ASSERT_EQ(::bind(socket, reinterpret_cast<sockaddr*>(&address), size), 0);
  ASSERT_EQ(::getsockname(socket, reinterpret_cast<sockaddr*>(&address), &size), 0);
  const io::Endpoint broker{"127.0.0.1", ntohs(address.sin_port)};

  const ClientSettings settings{.connect_timeout = Milliseconds(10'000)};
  Link* added = nullptr;
  Network network(settings, {.warn = [&](std::string_view) { added = &network.link(broker, Lane::records); }});
  Link& before = network.link(broker, Lane::quick);
  Link& after = network.link(broker, Lane::coordinator);
  EXPECT_FALSE(before.ready());
  EXPECT_FALSE(after.ready());
  const MonotonicTime deadline = monotonic_now() + settings.connect_timeout;
  while ((before.failures() == 0 || after.failures() == 0) && monotonic_now() < deadline) network.wait(deadline);
  EXPECT_EQ(after.failures(), 1);
  ASSERT_NE(added, nullptr);
  EXPECT_EQ(added->failures(), 0);
  ::close(socket);
}

}  // namespace network_test
}  // namespace castellan::client::records
