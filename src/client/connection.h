// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One blocking connection to a node, for tools: a deadline for everything, one request at a time.
//
//   TRY(auto connection, Connection::open({"localhost", 9092}, "tool", Deadline::in(5s)));
//   TRY(auto answer, connection->ask<wire::DescribeClusterResponse>(request, 0, deadline));
//
// The first thing asked is ApiVersions: requests go in the newest version that both sides have.
// Errors: NETWORK_EXCEPTION, REQUEST_TIMED_OUT with the node's address; UNSUPPORTED_VERSION when the node does not have the API;
// MISMATCHED_ENDPOINT_TYPE when what answers does not speak the protocol.
// Thread: any one.

#pragma once

#include <memory>
#include <string>

#include "common/base/address_text.h"
#include "common/base/result.h"
#include "common/base/time.h"
#include "system/io/channel.h"
#include "system/io/transport.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/node_api_versions.h"

namespace castellan::client {

class Deadline {
 public:
  static Deadline in(Duration time) { return Deadline(std::chrono::steady_clock::now() + time); }
  // Not below zero.
  std::chrono::milliseconds left() const {
    const auto time = std::chrono::duration_cast<std::chrono::milliseconds>(at_ - std::chrono::steady_clock::now());
    return std::max(time, std::chrono::milliseconds(0));
  }
  bool over() const { return left().count() == 0; }

 private:
  explicit Deadline(std::chrono::steady_clock::time_point at) : at_(at) {}
  std::chrono::steady_clock::time_point at_;
};

class Connection {
 public:
  // INVALID_CONFIG when the host's name cannot be resolved; SASL_AUTHENTICATION_FAILED when TLS or the login fails, which
  // is not worth another attempt. `make_transport` none: plaintext.
  static Result<std::unique_ptr<Connection>> open(const io::Endpoint& to, std::string client_id, Deadline deadline,
                                                  const io::ClientTransportFactory& make_transport = {});
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  const io::Endpoint& to() const { return to_; }

  // `version_min`: the oldest version that can carry the request.
  template <class Response, class Request>
  Result<Response> ask(const Request& request, int16_t version_min, Deadline deadline) {
    Response response;
    TRY_VOID(ask_message(Request::info(), &request, Response::info(), &response, version_min, deadline));
    return response;
  }
  // For a response with records: they point into the bytes that are returned.
  template <class Request, class Response>
  Result<Bytes> ask_for_records(const Request& request, Response& response, int16_t version_min, Deadline deadline) {
    return ask_keeping_body(Request::info(), &request, Response::info(), &response, version_min, deadline, INT16_MAX);
  }
  // `response` is in its default state.
  Result<void> ask_message(const wire::MessageInfo& request_info, const void* request, const wire::MessageInfo& response_info, void* response,
                           int16_t version_min, Deadline deadline, int16_t version_max = INT16_MAX);
  bool has_api(int16_t key) const { return versions_.has(key); }

 private:
  Connection(io::Endpoint to, std::string client_id) : to_(std::move(to)), client_id_(std::move(client_id)) {}
  Result<Bytes> ask_keeping_body(const wire::MessageInfo& request_info, const void* request, const wire::MessageInfo& response_info, void* response,
                                 int16_t version_min, Deadline deadline, int16_t version_max);
  Result<void> set_up(Deadline deadline, const io::ClientTransportFactory& make_transport);
  Result<void> shake_hands(Deadline deadline);
  // Waits for what a step of the transport wants; an error when the step says that the connection is over.
  Result<void> follow(io::Transport::Step step, Deadline deadline);
  Result<void> learn_versions(Deadline deadline);
  // A whole frame out, the body of its answer in.
  Result<Bytes> exchange(int16_t api_key, int16_t version, BytesView body, Deadline deadline);
  Result<void> wait_for(short events, Deadline deadline);
  Result<void> send_all(BytesView bytes, Deadline deadline);
  Result<Bytes> receive(size_t size, Deadline deadline);
  std::string name() const { return address_text(to_.host, to_.port); }

  io::Endpoint to_;
  std::string client_id_;
  int socket_ = -1;
  std::unique_ptr<io::Transport> transport_;
  int32_t last_correlation_id_ = 0;
  wire::NodeApiVersions versions_;
};

}  // namespace castellan::client
