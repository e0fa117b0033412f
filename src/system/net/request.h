// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One request as a listener hands it on, and the one answer to it.
//
//   struct Echo : RequestSink {
//     void on_request(Request request) override { request.respond(*wire::encode_response(request.start(), response)); }
//   };
//
// A Request owns its frame: body() and everything decoded from it as a view stay valid until the Request is destroyed,
// which may be long after on_request returned (a fetch that waits). The connection reads no further request before the
// response is written, unless the handler calls release(). Responses leave in order, and a client that does not read stops itself.
// The next request never starts inside respond(): it runs after the current handler has returned.
// A Request destroyed without an answer closes its connection.
//
// Threads: one at a time, that of its connection's reactor or that of its listener's.

#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>

#include "common/base/memory_pool.h"
#include "common/base/principal.h"
#include "common/base/time.h"
#include "common/config/server_config.h"
#include "system/io/request_queue.h"
#include "system/net/buffer.h"
#include "protocol/wire/header.h"
#include "protocol/wire/output_chain.h"

namespace castellan::net {

class Connection;

// Who is at the other end. Shared by all requests of a connection.
struct ConnectionInfo {
  uint64_t number = 0;         // unique in this process
  std::string listener;        // name of the listener it came in on
  config::SecurityProtocol protocol = config::SecurityProtocol::PLAINTEXT;  // of that listener
  std::string principal{anonymous_principal};  // who the client has shown to be, "User:alice"
  bool by_token = false;       // it has logged in with a delegation token, whose owner the principal is
  std::string remote_host;     // numeric
  uint16_t remote_port = 0;
  std::string local_host;
  uint16_t local_port = 0;
  std::string text;            // "local:port-remote:port-number", for logs
};

class Request {
 public:
  Request(std::shared_ptr<Connection> connection, io::Ticket ticket, Buffer frame, wire::RequestStart start, size_t body_start, MemoryClaim memory);
  Request(Request&&) noexcept = default;
  Request& operator=(Request&&) = delete;
  ~Request();

  const wire::RequestStart& start() const { return start_; }
  std::span<uint8_t> body() { return frame_.span().subspan(body_start_); }
  const ConnectionInfo& info() const;
  // Returns the request's claim, which its handler may raise. The response takes it over.
  MemoryClaim& memory() { return ending_.memory; }
  // When the whole frame was there.
  MonotonicTime received() const { return received_; }

  // The index of its connection's reactor in ListenerOptions::reactors.
  size_t reactor() const { return reactor_; }
  // That reactor has worked for it outside of on_request. This counts when connections are spread over the reactors.
  void count_work(Duration time) { ending_.work += time; }
  // The client has gone beyond a quota: behind the answer to this request nothing of the connection is read before so long is over.
  void mute(Duration time);

  // `count` is told, when the answer is out or the connection ends, how long the transport has worked for this request
  // outside of on_request: the handshake before it, reading, writing. See RequestSink::wants_network_time.
  void count_network_time(std::function<void(Duration)> count);

  // Logs and counts that the request has exceeded a limit. Before respond.
  void report_limit(std::string_view limit, std::string_view message) const;

  // For the metrics, before respond: the API's response message, or its encoded body. Any thread.
  void count_errors(const void* response);
  void count_errors(BytesView body);

  // Closes the connection at some later time, unless it has ended or has a request in work then.
  std::function<void()> closer() const;

  // The request is applied, and only waits. The connection may hand over further requests of its API. The frame is freed unless
  // `keeps_frame`. It does nothing after the response.
  void release(bool keeps_frame);
  // Returns a place for what the handlers keep of this connection. Only a request that is not released may use it.
  std::shared_ptr<void>& handler_state();
  // Returns true if no response can reach the client any more. Any thread, until the response.
  bool is_connection_closed() const;

  // Exactly one of these, once. `response` is a whole frame, its size first (wire::encode_response).
  void respond(wire::OutputChain response);
  void respond_nothing();                    // Produce with acks=0
  void close(const std::string& reason);     // logged with the connection's ends, at a bounded rate

 private:
  friend class Connection;

  // What the connection is told together with the response.
  struct Ending {
    MonotonicTime muted_until;
    std::function<void(Duration)> count_network_time;
    Duration work{};
    MemoryClaim memory;
    wire::OutputChain response;               // empty for acks=0
    std::optional<std::string> close_reason;  // in place of a response
    bool is_dropped = false;
  };

  void end();
  // Returns true if this thread is that of the connection. A connection does not move while it has a request in work.
  bool is_with_connection() const;

  std::shared_ptr<Connection> connection_;
  io::Ticket ticket_;
  size_t reactor_;
  Ending ending_;
  Buffer frame_;
  wire::RequestStart start_;
  size_t body_start_;
  MonotonicTime received_;
};

class RequestSink {
 public:
  virtual ~RequestSink() = default;
  // On the listener's reactor, unless serves_on_any_reactor says otherwise.
  virtual void on_request(Request request) = 0;
  // Such a request is handed over on its connection's reactor. Any thread.
  virtual bool serves_on_any_reactor(wire::ApiKey) const { return false; }
  // The connection has ended; nothing of it will come any more. On the listener's reactor.
  virtual void on_closed(const ConnectionInfo&) {}

  std::atomic<bool> wants_network_time = false;  // else no clock is read for it, and it is zero
};

}  // namespace castellan::net
