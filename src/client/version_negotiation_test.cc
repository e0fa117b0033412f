// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The versions in which the blocking Connection and the non-blocking Link send a request.

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <thread>

#include "client/connection.h"
#include "client/records/network.h"
#include "protocol/wire/header.h"
#include "protocol/wire/messages/api_versions_response.h"
#include "protocol/wire/messages/list_offsets_request.h"
#include "protocol/wire/messages/list_offsets_response.h"

namespace castellan::client {
namespace version_negotiation_test {

using namespace std::chrono_literals;

// Serves one connection. It offers ListOffsets in the given versions, and echoes a request's version as throttle time.
class EchoNode {
 public:
  explicit EchoNode(wire::VersionRange offered) : offered_(offered) {
    sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;
    EXPECT_EQ(::bind(listener_, reinterpret_cast<sockaddr*>(&address), size), 0);
    EXPECT_EQ(::listen(listener_, 1), 0);
    ::getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size);
    endpoint = {"127.0.0.1", ntohs(address.sin_port)};
    thread_ = std::thread([this] { serve(); });
  }
  ~EchoNode() {
    ::shutdown(listener_, SHUT_RDWR);
    thread_.join();
    ::close(listener_);
  }

  io::Endpoint endpoint;

 private:
  void serve() const {
    const int client = ::accept(listener_, nullptr, nullptr);
    if (client < 0) return;
    for (Bytes length(4); ::recv(client, length.data(), length.size(), MSG_WAITALL) == 4;) {
      Bytes frame(load_big_endian<uint32_t>(length.data()));
      EXPECT_EQ(::recv(client, frame.data(), frame.size(), MSG_WAITALL), std::ssize(frame));
      wire::Reader reader(frame);
      const Bytes bytes = response_to(wire::read_request_header(reader).value()).value().to_bytes();
      ::send(client, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    }
    ::close(client);
  }

  Result<wire::OutputChain> response_to(const wire::RequestStart& start) const {
    if (start.api->key == wire::ApiKey::LIST_OFFSETS)
      return wire::encode_response(start, wire::ListOffsetsResponse{.throttle_time_ms = start.version});
    EXPECT_EQ(start.version, 3);
    wire::ApiVersionsResponse response;
    if (!offered_.empty())
      response.api_keys.push_back({.api_key = 2, .min_version = offered_.first, .max_version = offered_.last});
    return wire::encode_response(start, response);
  }

  wire::VersionRange offered_;
  int listener_ = ::socket(AF_INET, SOCK_STREAM, 0);
  std::thread thread_;
};

struct Row {
  wire::VersionRange offered, usable;
  int32_t version;  // -1: UNSUPPORTED_VERSION
};

constexpr Row rows[] = {
    {{1, 10}, {2, 11}, 10},  // Apache Kafka 4.0
    {{1, 11}, {2, 11}, 11},  // Apache Kafka 4.4, and Castellan
    {{1, 12}, {2, 11}, 11}, {{1, 11}, {4, 7}, 7},  {{7, 11}, {4, 7}, 7}, {{1, 4}, {4, 7}, 4},
    {{1, 3}, {4, 7}, -1},   {{8, 11}, {4, 7}, -1}, {{}, {4, 7}, -1},
};

TEST(VersionNegotiation, a_connection_uses_the_latest_common_version) {
  for (const Row& row : rows) {
    const EchoNode node(row.offered);
    const auto deadline = Deadline::in(60s);
    const auto connection = Connection::open(node.endpoint, "test", deadline).value();
    const wire::ListOffsetsRequest request;
    wire::ListOffsetsResponse response{.throttle_time_ms = -1};
    const auto sent =
        connection->ask_message(wire::ListOffsetsRequest::info(), &request, wire::ListOffsetsResponse::info(),
                                &response, row.usable.first, deadline, row.usable.last);
    EXPECT_EQ(response.throttle_time_ms, row.version) << "row " << &row - rows;
    EXPECT_EQ(sent ? ErrorCode::NONE : sent.error().code,
              row.version < 0 ? ErrorCode::UNSUPPORTED_VERSION : ErrorCode::NONE);
    EXPECT_EQ(connection->has_api(2), !row.offered.empty());
  }
}

TEST(VersionNegotiation, a_link_uses_the_latest_common_version) {
  const records::ClientSettings settings{.request_timeout = 60s, .connect_timeout = 60s};
  for (const Row& row : rows) {
    const EchoNode node(row.offered);
    records::Network network(settings, {.warn = [](std::string_view line) { ADD_FAILURE() << line; }});
    records::Link& link = network.link(node.endpoint, records::Lane::quick);
    const MonotonicTime deadline = records::monotonic_now() + 60s;
    while (!link.ready() && network.now() < deadline) network.wait(deadline);
    int32_t version = -1;
    link.ask(wire::ListOffsetsRequest{}, {.versions = row.usable}, [&](const records::Reply& reply) {
      if (const auto* response = reply.as<wire::ListOffsetsResponse>()) version = response->throttle_time_ms;
    });
    while (link.in_flight() > 0 && network.now() < deadline) network.wait(deadline);
    EXPECT_EQ(version, row.version) << "row " << &row - rows;
    EXPECT_EQ(network.health() ? ErrorCode::NONE : network.health().error().code,
              row.version < 0 ? ErrorCode::UNSUPPORTED_VERSION : ErrorCode::NONE);
  }
}

}  // namespace version_negotiation_test
}  // namespace castellan::client
