// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Non-blocking connections to brokers on 127.0.0.1, and the epoll loop that serves them.
//
//   Connection connection(poller, port, wire::ApiKey::FETCH, [](wire::Reader& body) { ... });
//   connection.send(request);
//   poller.wait(deadline);  // It calls the handler once for each response.
//
// A connection carries one API, in its latest stable version. It owns its socket, and the poller must outlive it.
// One thread uses all of them. A socket error or a malformed response ends the program.

#pragma once

#include <functional>

#include "failure.h"
#include "latencies.h"
#include "protocol/wire/header.h"

namespace castellan::keyed_load {

// The program ends if the brokers make no progress for this long.
inline constexpr std::chrono::seconds progress_timeout{120};

int16_t version_of(wire::ApiKey key);

class Connection;

class Poller {
 public:
  Poller();
  Poller(const Poller&) = delete;
  ~Poller();

  // Sleeps until a socket is ready or the deadline has passed, and then serves each ready socket once.
  void wait(TimePoint deadline) const;

 private:
  friend Connection;
  int epoll_;
};

class Connection {
 public:
  // The body is valid during the call. The handler may send.
  using Handler = std::function<void(wire::Reader& body)>;

  Connection(const Poller& poller, uint16_t port, wire::ApiKey key, Handler handler);
  Connection(const Connection&) = delete;
  ~Connection();

  // Never blocks. The connection keeps what the socket does not take.
  template <class Request>
  void send(const Request& request) {
    send_message(Request::info(), &request);
  }

  // The requests without a response. In a handler, that excludes the request of the present response.
  int in_flight() const { return requests_ - responses_; }

 private:
  friend Poller;

  void send_message(const wire::MessageInfo& info, const void* message);
  size_t send_some(BytesView bytes) const;
  void send_backlog();
  void receive();
  void handle(BytesView frame);
  void watch(int operation);

  const Poller& poller_;
  uint16_t port_;
  const wire::ApiInfo& api_;
  int16_t version_;
  Handler handler_;
  int socket_;
  int32_t requests_ = 0;  // It is also the next correlation id.
  int32_t responses_ = 0;
  wire::Writer writer_;
  Bytes backlog_;
  Bytes input_ = Bytes(64 << 10);
  size_t input_size_ = 0;
};

template <class Response>
Response decode_response(wire::Reader& body) {
  const int16_t version = version_of(static_cast<wire::ApiKey>(Response::info().key));
  return value_or_exit(wire::decode_as<Response>(version, body), "decode a response");
}

// Sends one request on a new connection, and waits for its response. Records in the response are not valid.
template <class Response, class Request>
Response call(uint16_t port, const Request& request) {
  const Poller poller;
  Response response;
  Connection connection(poller, port, static_cast<wire::ApiKey>(Request::info().key),
                        [&](wire::Reader& body) { response = decode_response<Response>(body); });
  connection.send(request);
  for (const TimePoint deadline = Clock::now() + progress_timeout; connection.in_flight() > 0; poller.wait(deadline)) {
    if (Clock::now() < deadline) continue;
    exit_with("port {} did not respond to a {} within {} s. See the broker's log", port, Request::info().name,
              progress_timeout.count());
  }
  return response;
}

}  // namespace castellan::keyed_load
