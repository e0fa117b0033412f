// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One connection to a broker that never blocks and has many requests in flight. It connects when it is asked whether it
// is ready, and again after a pause when it has failed.
//
//   if (link.ready()) link.ask(request, {.versions = {4, 12}}, [](const Reply& reply) { ... });
//
//   closed -> connecting -> shaking_hands -> learning_versions -> open;   from each -> closed
//                                ^------- the login is old ---------'
//
// Each request gets one reply, in order, from within Network::wait. Who gets a reply only takes note: it asks nothing.
// Owner: the Network.

#pragma once

#include <poll.h>
#include <deque>

#include "client/records/frame_reader.h"
#include "client/records/settings.h"
#include "common/base/time.h"
#include "protocol/wire/api.h"
#include "protocol/wire/node_api_versions.h"
#include "protocol/wire/output_chain.h"
#include "system/io/posix/dialer.h"

namespace castellan::client::records {

class Network;

struct Reply {
  // NETWORK_EXCEPTION or REQUEST_TIMED_OUT when no response came: the request may or may not have been carried out.
  ErrorCode error = ErrorCode::NONE;
  const void* message = nullptr;
  std::shared_ptr<const void> frame;  // which the records in the message point into

  // Null without a response.
  template <class Response>
  const Response* as() const {
    return static_cast<const Response*>(message);
  }
  // Returns the error code of a response that has one at its top level.
  template <class Response>
  ErrorCode code() const {
    return message != nullptr ? static_cast<ErrorCode>(as<Response>()->error_code) : error;
  }
};

struct RequestOptions {
  wire::VersionRange versions;   // that can carry the request; a broker with none of them ends the client
  Milliseconds max_wait{};       // for how long the broker may hold it, beside request.timeout.ms
  bool expects_response = true;  // false: the reply comes, without a message, when the request has left
};

class Link {
 public:
  using OnReply = std::function<void(const Reply&)>;

  Link(Network& network, io::Endpoint to) : network_(network), to_(std::move(to)) {}
  ~Link() { close_socket(); }
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  bool ready();
  // Counts up forever: a caller that saw another number should look for the broker again.
  int64_t failures() const { return failures_; }
  size_t in_flight() const { return calls_.size(); }
  template <class Request>
  void ask(const Request& request, const RequestOptions& how, OnReply on_reply) {
    ask_message(Request::info(), &request, how, std::move(on_reply));
  }
  // The broker has asked for a pause (KIP-219).
  void throttle(int32_t milliseconds);

  // For the Network: writes what waits and says what to wait for; then acts on what has happened.
  pollfd before_waiting();
  void after_waiting(short events);

 private:
  enum class State : uint8_t { closed, connecting, shaking_hands, learning_versions, open };
  struct Call {
    const wire::ApiInfo* api;
    int16_t version;
    int32_t correlation_id;
    bool expects_response;
    MonotonicTime deadline;
    wire::OutputChain bytes;
    OnReply on_reply;
  };

  void ask_message(const wire::MessageInfo& info, const void* request, const RequestOptions& how, OnReply on_reply);
  void send(const wire::MessageInfo& info, const void* request, int16_t version, const RequestOptions& how,
            OnReply on_reply);
  void connect();
  void dial();
  void shake_hands();
  void learn_versions();
  void write();
  void read();
  void take(const Frame& frame);
  void finish_first(const Reply& reply);
  bool moved(io::Transport::Step step);
  void break_off(ErrorCode code, std::string_view why);
  void close_socket();

  Network& network_;
  io::Endpoint to_;
  State state_ = State::closed;
  std::optional<io::Dialer> dialer_;
  int socket_ = -1;
  std::unique_ptr<io::Transport> transport_;
  bool wants_write_ = false;
  MonotonicTime setup_deadline_;
  MonotonicTime paused_until_;
  int64_t failures_ = 0;
  int64_t failures_in_a_row_ = 0;
  bool has_served_ = false;  // more than a greeting, on any connection
  wire::NodeApiVersions versions_;
  uint32_t requests_ = 0;
  std::deque<Call> calls_;
  size_t calls_written_ = 0;
  size_t bytes_written_ = 0;  // the part of the next call that is sent
  FrameReader frames_;
};

}  // namespace castellan::client::records
