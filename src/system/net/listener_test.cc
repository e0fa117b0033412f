// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/listener.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include "common/metrics/registry.h"
#include "system/net/listener_testing.h"

namespace castellan::net {
namespace listener_test {

TEST_F(ListenerTest, answers_pipelined_requests_in_order) {
  open();
  Client client(listener_->port());
  Bytes all;
  for (int i = 0; i < 100; ++i) std::ranges::copy(frame(i), std::back_inserter(all));
  client.send(all);
  for (int i = 0; i < 100; ++i) EXPECT_EQ(correlation(client.response()), i);
}

TEST_F(ListenerTest, puts_a_frame_together_that_comes_byte_by_byte) {
  open();
  Client client(listener_->port());
  for (const uint8_t byte : frame(7)) client.send({&byte, 1});
  EXPECT_EQ(correlation(client.response()), 7);
}

TEST_F(ListenerTest, takes_a_large_frame_and_the_small_one_behind_it) {
  open();
  size_t body_size = 0;
  sink_.handler = [&](Request request) {
    body_size = std::max(body_size, request.body().size());
    Sink::respond(std::move(request));
  };
  Client client(listener_->port());
  Bytes all = frame(1, Bytes(3'000'000, 'b'));
  std::ranges::copy(frame(2), std::back_inserter(all));
  std::thread writer([&] { client.send(all); });
  EXPECT_EQ(correlation(client.response()), 1);
  EXPECT_EQ(correlation(client.response()), 2);
  writer.join();
  EXPECT_EQ(body_size, 3'000'000u);
}

TEST_F(ListenerTest, does_not_read_the_next_request_before_the_answer) {
  open();
  std::vector<int32_t> seen;
  std::optional<Request> waiting;
  sink_.handler = [&](Request request) {
    seen.push_back(request.start().correlation_id);
    if (!waiting) {
      waiting.emplace(std::move(request));
    } else {
      Sink::respond(std::move(request));
    }
  };
  Client client(listener_->port());
  Bytes two = frame(1);
  std::ranges::copy(frame(2), std::back_inserter(two));
  client.send(two);
  Client other(listener_->port());  // served meanwhile, and proof that the loop had time for the first
  for (bool there = false; !there;) in_loop([&] { there = waiting.has_value(); });
  other.send(frame(3));
  EXPECT_EQ(correlation(other.response()), 3);
  in_loop([&] {
    EXPECT_EQ(seen, (std::vector<int32_t>{1, 3}));
    Sink::respond(std::move(*waiting));
  });
  EXPECT_EQ(correlation(client.response()), 1);
  EXPECT_EQ(correlation(client.response()), 2);
  waiting.reset();
}

TEST_F(ListenerTest, closes_on_a_length_that_cannot_be_and_serves_others) {
  ListenerOptions options;
  options.max_request_bytes = 1000;
  open(options);
  Client good(listener_->port());
  for (const int32_t length : {-1, INT32_MIN, INT32_MAX, 1001}) {
    Client bad(listener_->port());
    uint8_t bytes[4];
    store_big_endian(bytes, length);
    bad.send(bytes);
    EXPECT_TRUE(bad.closed_by_peer()) << length;
  }
  good.send(frame(1));
  EXPECT_EQ(correlation(good.response()), 1);
}

TEST_F(ListenerTest, closes_on_a_header_that_is_cut) {
  open();
  for (const size_t size : {0u, 1u, 7u, 9u}) {
    Client client(listener_->port());
    Bytes bytes = frame(1);
    bytes.resize(4 + size);
    store_big_endian(bytes.data(), static_cast<int32_t>(size));
    client.send(bytes);
    EXPECT_TRUE(client.closed_by_peer()) << size;
  }
}

TEST_F(ListenerTest, answers_a_client_that_has_half_closed) {
  open();
  Client client(listener_->port());
  client.send(frame(5));
  client.half_close();
  EXPECT_EQ(correlation(client.response()), 5);
  EXPECT_TRUE(client.closed_by_peer());
}

TEST_F(ListenerTest, no_answer_leaves_the_connection_to_the_next_request) {
  open();
  sink_.handler = [&](Request request) {
    if (request.start().correlation_id == 1) {
      request.respond_nothing();
    } else {
      Sink::respond(std::move(request));
    }
  };
  Client client(listener_->port());
  Bytes two = frame(1);
  std::ranges::copy(frame(2), std::back_inserter(two));
  client.send(two);
  EXPECT_EQ(correlation(client.response()), 2);
}

TEST_F(ListenerTest, a_request_dropped_without_an_answer_closes_its_connection) {
  open();
  sink_.handler = [&](Request) {};
  Client client(listener_->port());
  client.send(frame(1));
  EXPECT_TRUE(client.closed_by_peer());
  in_loop([] {});
  EXPECT_EQ(sink_.closed, 1);
}

TEST_F(ListenerTest, writes_memory_and_file_ranges_in_order_to_a_slow_reader) {
  char path[] = "/tmp/listener_test_XXXXXX";
  const int fd = ::mkstemp(path);
  ::unlink(path);
  const Bytes content(5'000'000, 'f');
  ASSERT_EQ(::write(fd, content.data(), content.size()), static_cast<ssize_t>(content.size()));
  open();
  sink_.handler = [&](Request request) {
    Bytes own(14, 'o');
    store_big_endian(own.data(), 4'100'010);
    store_big_endian(own.data() + 4, request.start().correlation_id);
    std::vector<wire::OutputChain::Insertion> insertions(2);
    insertions[0].position = 12;
    insertions[0].file = {.owner = nullptr, .fd = fd, .position = 1, .length = 4'000'000};
    insertions[1].position = 12;
    insertions[1].memory = BytesView(content).first(100'000);
    request.respond(wire::OutputChain(std::move(own), std::move(insertions)));
  };
  Client client(listener_->port());
  client.send(frame(9));
  const Bytes response = client.response();
  ASSERT_EQ(response.size(), 4'100'010u);
  EXPECT_EQ(correlation(response), 9);
  EXPECT_EQ(as_text(BytesView(response).subspan(4, 5)), "oooof");
  EXPECT_EQ(as_text(BytesView(response).last(3)), "foo");
  in_loop([] {});  // it has done with the content
  ::close(fd);
}

TEST_F(ListenerTest, small_file_ranges_come_in_their_places) {
  char path[] = "/tmp/listener_test_XXXXXX";
  const int fd = ::mkstemp(path);
  ::unlink(path);
  ASSERT_EQ(::write(fd, "0123456789", 10), 10);
  open();
  sink_.handler = [&](Request request) {
    Bytes own(11, 'o');
    store_big_endian(own.data(), 4 + 3 + 2 + 5);
    store_big_endian(own.data() + 4, request.start().correlation_id);
    std::vector<wire::OutputChain::Insertion> insertions(2);
    insertions[0].position = 9;
    insertions[0].file = {.owner = nullptr, .fd = fd, .position = 3, .length = 2};
    insertions[1].position = 11;
    insertions[1].file = {.owner = nullptr, .fd = fd, .position = 5, .length = 5};
    request.respond(wire::OutputChain(std::move(own), std::move(insertions)));
  };
  Client client(listener_->port());
  for (int32_t number = 1; number <= 2; ++number) {
    client.send(frame(number));
    const Bytes response = client.response();
    EXPECT_EQ(correlation(response), number);
    EXPECT_EQ(as_text(BytesView(response).subspan(4)), "o34oo56789");
  }
  ::close(fd);
}

TEST_F(ListenerTest, a_file_that_ends_early_closes_the_connection) {
  char path[] = "/tmp/listener_test_XXXXXX";
  const int fd = ::mkstemp(path);
  ::unlink(path);
  open();
  sink_.handler = [&](Request request) {
    std::vector<wire::OutputChain::Insertion> insertions(1);
    insertions[0].position = 8;
    insertions[0].file = {.owner = nullptr, .fd = fd, .position = 0, .length = 10};
    request.respond(wire::OutputChain(Bytes(8), std::move(insertions)));
  };
  Client client(listener_->port());
  client.send(frame(9));
  EXPECT_EQ(client.receive(18).size(), 8u);
  ::close(fd);
}

TEST_F(ListenerTest, a_port_in_use_is_refused_with_its_name) {
  open();
  Sink sink;
  Reactor reactor;
  auto second = Listener::open(reactor, {.name = "OTHER", .host = "127.0.0.1", .port = listener_->port()}, sink);
  ASSERT_FALSE(second);
  EXPECT_NE(second.error().message.find("OTHER"), std::string::npos);
  EXPECT_NE(second.error().message.find(std::to_string(listener_->port())), std::string::npos);
}

TEST_F(ListenerTest, connections_bytes_and_requests_are_counted_by_api) {
  metrics::Registry registry;
  open({.metrics = &registry});
  {
    Client client(listener_->port());
    client.send(frame(1));
    EXPECT_EQ(client.response().size(), 4u);
    client.send(frame(2));
    EXPECT_EQ(client.response().size(), 4u);
    in_loop([] {});  // what was answered is counted
    const auto page = registry.text();
    const auto has = [&](const char* line) { EXPECT_NE(page.find(line), std::string::npos) << line << " in\n" << page; };
    has("kafka_server_socket_server_metrics_connection_count{listener=\"PLAINTEXT\"} 1\n");
    has("kafka_server_socket_server_metrics_incoming_byte_total{listener=\"PLAINTEXT\"} 28\n");
    has("kafka_server_socket_server_metrics_outgoing_byte_total{listener=\"PLAINTEXT\"} 16\n");
    has("kafka_network_requestmetrics_requests_total{request=\"ApiVersions\",listener=\"PLAINTEXT\"} 2\n");
    has("kafka_network_requestmetrics_totaltimems_count{request=\"ApiVersions\",listener=\"PLAINTEXT\"} 2\n");
  }
  Client stranger(listener_->port());
  stranger.send(as_bytes("GET / HTTP/1.1\r\n\r\n"));
  EXPECT_TRUE(stranger.closed_by_peer());
  in_loop([] {});
  EXPECT_NE(registry.text().find("castellan_connections_refused_total{listener=\"PLAINTEXT\"} 1\n"), std::string::npos);
  // The registry goes before the listener does.
  TearDown();
}

}  // namespace listener_test
}  // namespace castellan::net
