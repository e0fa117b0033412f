// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A listening socket and its connections, on one reactor.
//
//   auto listener = Listener::open(reactor, options, sink);   // the port is bound: a port in use is an error here
//   listener->start();                                        // connections are accepted from now on
//
// Bounds: a frame above max_request_bytes closes its connection; at most pipeline_depth requests of a connection are in work; a
// connection that has been silent for idle_limit is closed (one that waits for its answer is not silent); connections
// above the limits wait unaccepted (all) or are closed: at once (too many of one address, or for the process), or after a moment (too fast from one).
//
// Threads: the reactor's thread, or any while the reactor does not run. close() before the reactor is destroyed.

#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "common/base/result.h"
#include "system/io/authenticator.h"
#include "system/io/transport.h"
#include "system/net/reactor.h"
#include "system/net/request.h"

namespace castellan::metrics {
class Registry;
}

namespace castellan::net {

// How many connections, and how fast they may come. All may change while the listener runs.
struct ConnectionLimits {
  size_t all = INT32_MAX;                     // of this listener
  size_t of_group = INT32_MAX;                // of all listeners of its group
  size_t of_one_address = INT32_MAX;          // in the group
  std::map<std::string, int64_t> of_address;  // addresses and host names with a limit of their own
  int64_t per_second = INT32_MAX;             // those that come faster wait unaccepted
  int64_t per_second_of_group = INT32_MAX;
  int descriptors = INT32_MAX;                // a connection with this descriptor or a higher one is closed: the rest is for files
};

class AddressRates;
class HandshakePool;
class ListenerGroup;
class ReactorPool;

struct ListenerOptions {
  std::string name;
  config::SecurityProtocol protocol = config::SecurityProtocol::PLAINTEXT;
  io::TransportFactory make_transport;  // none: plaintext; a protocol with TLS must have one
  io::AuthenticatorFactory make_authenticator;  // a protocol with SASL must have one
  HandshakePool* handshake_pool = nullptr;                 // for their steps that take time; none: the reactor
  Duration login_limit = std::chrono::seconds(30);  // from the accept until it is known who the client is
  Duration failed_login_delay = std::chrono::milliseconds(100);
  uint32_t max_login_bytes = 524288;  // of a frame until then
  std::string host;  // empty: all addresses
  uint16_t port = 0;  // 0: any free one
  std::optional<bool> dual_stack;  // whether 0.0.0.0 or :: also accepts the other address family; none: as the system binds it
  uint32_t max_request_bytes = 104857600;
  Duration idle_limit = std::chrono::minutes(10);
  size_t max_orphaned_requests = 20000;  // that wait although their client has gone; further ones keep their connection
  size_t pipeline_depth = 1;
  int backlog = 50;
  int send_buffer_bytes = 102400;     // -1: the system's
  int receive_buffer_bytes = 102400;  // -1: the system's
  ConnectionLimits limits;
  ReactorPool* reactors = nullptr;       // to which its connections may move; its own reactor is the first. None: they stay
  std::shared_ptr<ListenerGroup> group;  // none: one of its own
  std::shared_ptr<MemoryPool> memory;    // for requests and their responses; none: no limit
  // Whether that client may act as a node, so that its requests may use the reserve of `memory`. Any thread; none: no client may.
  std::function<bool(const ConnectionInfo&)> may_act_as_node;
  bool may_drop_responses = true;        // false: a finished response is sent even if `memory` has no room for it
  bool privileged = false;               // not held to of_group and per_second_of_group: others make way for it
  AddressRates* address_rates = nullptr;  // outlives the listener; none: no limit
  metrics::Registry* metrics = nullptr;  // where it counts; none: nowhere
  // Closes a file for a connection that is beyond limits.descriptors. False if none can be closed. Must not block.
  std::function<bool()> free_descriptor;
};

class Listener {
 public:
  static Result<std::unique_ptr<Listener>> open(Reactor& reactor, ListenerOptions options, RequestSink& sink);
  ~Listener();

  void start();
  // Until start(), who connects waits. After `patience` it is refused instead, so that it tries another node.
  void turn_away_after(Duration patience);
  // No new connections; those that are there stay. The listener is at its end: a request that is dropped ends its connection gently.
  void stop_accepting();
  // From now on, or when their host names are resolved; connections that are there stay.
  void set_limits(ConnectionLimits limits);
  // Ends all connections too.
  void close();
  // The gentle way: what has been answered gets through, requests that are not answered are dropped, and the clients close; who has
  // not closed within `patience` is closed. Then `done`.
  void drain(Duration patience, std::function<void()> done);

  const std::string& name() const;
  uint16_t port() const;
  size_t connections() const;

  struct Core;

 private:
  explicit Listener(std::shared_ptr<Core> core) : core_(std::move(core)) {}
  std::shared_ptr<Core> core_;
};

}  // namespace castellan::net
