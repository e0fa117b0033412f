// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One request on its way through the broker, and the ways to answer it. node/ makes one of each request that net/ hands
// over; the simulator and tests make their own.
//
//   void handle_heartbeat(Broker& broker, RequestPtr request, wire::HeartbeatRequest& body) {
//     wire::HeartbeatResponse response;
//     ...
//     reply(*request, response);
//   }
//
// A request is answered exactly once, at once or later, on reactor 0 or on the reactor where it arrived. The decoded message may hold views into
// the frame: they are good as long as the request is held.

#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>

#include "common/base/memory_pool.h"
#include "common/base/time.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/header.h"
#include "protocol/wire/output_chain.h"

namespace castellan::broker {

class Charge;

class Request {
 public:
  virtual ~Request() = default;

  virtual const wire::RequestStart& start() const = 0;
  virtual std::span<uint8_t> body() = 0;                  // the frame is ours: a produced batch is patched where it lies
  virtual const std::string& listener() const = 0;        // the name of the listener it came in on
  virtual const std::string& client_host() const = 0;     // numeric address
  virtual uint16_t client_port() const { return 0; }
  virtual const std::string& principal() const = 0;       // who the client has shown to be, "User:alice"; empty: this node itself
  virtual bool by_token() const { return false; }          // with a delegation token of that principal
  virtual uint64_t connection() const = 0;                // a number that no other connection has
  // Returns the request's claim on the node's memory, or null if it has no limit. Valid until the response.
  virtual MemoryClaim* memory() { return nullptr; }

  // A quota is exceeded: behind the answer, nothing more is taken from this connection before so long is over.
  virtual void mute(Duration) {}
  // Logs and counts that the request has exceeded a limit other than that of its claim. Before send.
  virtual void report_limit(std::string_view /*limit*/, std::string_view /*message*/) const {}
  // For the metrics, before send: the API's response message, or its encoded body.
  virtual void count_errors(const void* /*response*/) {}
  virtual void count_errors(BytesView /*body*/) {}
  // Its reactor has worked so long for it after Broker::handle returned.
  virtual void count_work(Duration) {}
  // The request is applied, and only waits. Its connection may hand over the next one. body() is empty afterwards, unless the
  // frame is kept. It does nothing after the response.
  enum class Frame : uint8_t { freed, kept };
  virtual void release(Frame /*frame*/) {}
  // Returns a place that all requests of the connection share, or null if it does not pipeline. Valid until release().
  virtual std::shared_ptr<void>* connection_state() { return nullptr; }
  // Returns true if no response can reach the client any more. Valid until the response.
  virtual bool is_connection_closed() const { return false; }
  virtual void send(wire::OutputChain frame) = 0;           // size, header and body
  virtual void send_nothing() = 0;
  virtual void close(const std::string& reason) = 0;

  int16_t version() const { return start().version; }

  size_t reactor = 0;  // on which Broker::handle is called; any for Broker::serves_on_any_reactor, else 0
  std::shared_ptr<Charge> charge;  // against the client's quotas; none where no quota holds
};

using RequestPtr = std::shared_ptr<Request>;

// Writes the response's header and body in the request's version and sends it. A response that cannot be written in that
// version is our mistake: the connection is closed with the reason in the log.
void reply_message(Request& request, const wire::MessageInfo& info, const void* response);

template <class Response>
void reply(Request& request, const Response& response) {
  reply_message(request, Response::info(), &response);
}

// The same with a body that is encoded already: another node's answer, or the controller's.
// The client waits as long as it says, or as its quotas here ask for.
void reply_encoded(Request& request, BytesView body);
// An answer with nothing but the error at its top.
void reply_error(Request& request, const Error& error);
// Ends a request whose claim could not grow. `body` is the decoded request, or null. The connection is closed if the response has no
// place for the error, or if the client may succeed later.
void refuse_over_limit(Request& request, const void* body, const Error& error);

// Takes a handler's response, or the error of its claim. A handler calls it once, now or later.
template <class Response>
using Respond = std::function<void(Result<Response>)>;

// Replies do this by themselves, but for those with records: settles the charge, mutes the connection, and answers the throttleTimeMs.
int32_t throttle(Request& request, Duration at_least = Duration::zero());
// Releases the request, unless its client is over a quota. That client would otherwise get a whole queue for free.
void release_within_quotas(Request& request, Request::Frame frame = Request::Frame::freed);
// What brokers need of each other counts against no quota.
void exempt_from_quotas(Request& request);

// How long an encoded answer tells its client to wait (throttleTimeMs, which comes first where there is one). The node that has the
// client's connection holds it to that: mute().
Duration throttle_of(const wire::ApiInfo& api, int16_t version, BytesView body);

}  // namespace castellan::broker
