// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/transport.h"

#include <fcntl.h>

#include "system/net/listener_testing.h"
#include "system/net/masked_transport.h"

namespace castellan::net {
namespace transport_test {

ListenerOptions masked_listener() {
  ListenerOptions options;
  options.protocol = config::SecurityProtocol::SSL;
  options.make_transport = [](int socket) { return std::make_unique<MaskedTransport>(socket); };
  return options;
}

class SealedListenerTest : public ListenerTest {
 protected:
  static void greet(Client& client, const std::string& name) {
    client.send(as_bytes(name + "\n"));
    EXPECT_EQ(as_text(client.receive(8)), "welcome\n");
  }
  static Bytes response(Client& client) {
    const Bytes length = masked(client.receive(4));
    return masked(client.receive(load_big_endian<uint32_t>(length.data())));
  }
};

TEST_F(SealedListenerTest, a_request_carries_who_the_handshake_has_shown_and_the_protocol_of_its_listener) {
  ConnectionInfo seen;
  sink_.handler = [&](Request request) {
    seen = request.info();
    Sink::respond(std::move(request));
  };
  open(masked_listener());
  Client client(listener_->port());
  greet(client, "alice");
  client.send(masked(frame(1)));
  EXPECT_EQ(correlation(response(client)), 1);
  EXPECT_EQ(seen.principal, "User:alice");
  EXPECT_EQ(seen.protocol, config::SecurityProtocol::SSL);
}

TEST_F(SealedListenerTest, frames_that_have_left_the_socket_already_are_served) {
  open(masked_listener());
  Client client(listener_->port());
  greet(client, "alice");
  Bytes all;
  for (int i = 0; i < 100; ++i) std::ranges::copy(frame(i), std::back_inserter(all));
  client.send(masked(all));
  for (int i = 0; i < 100; ++i) EXPECT_EQ(correlation(response(client)), i);
}

TEST_F(SealedListenerTest, a_handshake_that_does_not_end_holds_up_nobody_and_is_closed_as_silent) {
  auto options = masked_listener();
  options.idle_limit = std::chrono::milliseconds(300);
  open(options);
  Client slow(listener_->port());
  slow.send(as_bytes("ali"));
  Client client(listener_->port());
  greet(client, "bob");
  client.send(masked(frame(1)));
  EXPECT_EQ(correlation(response(client)), 1);
  EXPECT_TRUE(slow.closed_by_peer());
}

TEST_F(SealedListenerTest, a_handshake_that_fails_closes_its_connection) {
  open(masked_listener());
  Client client(listener_->port());
  client.send(as_bytes("nobody\n"));
  EXPECT_TRUE(client.closed_by_peer());
}

TEST_F(SealedListenerTest, a_drained_listener_does_not_wait_for_handshakes) {
  open(masked_listener());
  Client client(listener_->port());
  for (bool there = false; !there;) in_loop([&] { there = listener_->connections() == 1; });
  std::promise<void> done;
  in_loop([&] { listener_->drain(std::chrono::minutes(1), [&] { done.set_value(); }); });
  done.get_future().wait();
  EXPECT_TRUE(client.closed_by_peer());
}

TEST_F(SealedListenerTest, ranges_of_files_go_through_the_transport_too) {
  char path[] = "/tmp/transport_test_XXXXXX";
  const int fd = ::mkstemp(path);
  ::unlink(path);
  const Bytes content(300'000, 'f');
  ASSERT_EQ(::write(fd, content.data(), content.size()), static_cast<ssize_t>(content.size()));
  sink_.handler = [&](Request request) {
    Bytes own(8);
    store_big_endian(own.data(), static_cast<int32_t>(4 + content.size()));
    store_big_endian(own.data() + 4, request.start().correlation_id);
    std::vector<wire::OutputChain::Insertion> insertions(1);
    insertions[0].position = own.size();
    insertions[0].file = {.owner = nullptr, .fd = fd, .position = 0, .length = static_cast<uint32_t>(content.size())};
    request.respond(wire::OutputChain(std::move(own), std::move(insertions)));
  };
  open(masked_listener());
  Client client(listener_->port());
  greet(client, "alice");
  client.send(masked(frame(9)));
  const Bytes received = response(client);
  EXPECT_EQ(correlation(received), 9);
  EXPECT_EQ(Bytes(received.begin() + 4, received.end()), content);
  ::close(fd);
}

TEST_F(ListenerTest, a_listener_for_tls_never_serves_plaintext) {
  for (const auto protocol : {config::SecurityProtocol::SSL, config::SecurityProtocol::SASL_SSL}) {
    const auto opened = Listener::open(reactor_, {.name = "SECURE", .protocol = protocol, .host = "127.0.0.1"}, sink_);
    ASSERT_FALSE(opened);
    EXPECT_NE(opened.error().message.find("SECURE"), std::string::npos) << opened.error().message;
  }
}

TEST_F(ListenerTest, who_shows_nothing_is_anonymous) {
  std::string principal;
  sink_.handler = [&](Request request) {
    principal = request.info().principal;
    Sink::respond(std::move(request));
  };
  open();
  Client client(listener_->port());
  client.send(frame(1));
  client.response();
  EXPECT_EQ(principal, "User:ANONYMOUS");
}

}  // namespace transport_test
}  // namespace castellan::net
