// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Requests to other nodes over TCP, on a reactor.
//
//   TcpChannel channel(reactor, {.client_id = "raft-client-1", .post = [&](auto work) { raft.post(std::move(work)); }});
//   channel.send(leader, key, version, body, timeout, [](Result<Bytes> answer) { ... });
//   reactor.post([&] { channel.close(); });
//
// One request of a connection is in flight at a time; when all connections to an endpoint are busy another one is opened, up to
// a bound, so a vote does not wait behind a fetch that waits for data. Connections are kept, and made anew when they have ended.
// The answer BROKER_NOT_AVAILABLE (system/io/channel.h) is what tells a crash from a slow node: after the end of a connection an attempt
// to connect is made at once.
//
// A host name is looked up again whenever a connection to it has ended. The next attempt does not wait for that: it goes to the address known, and
// a connection that turns out to lead to an address which the name has no more ends as soon as nothing is in flight on it.
//
//   connecting --connected--> idle --request--> busy --answer--> idle
//       any of them --error, time is over--> closed
//
// Threads: send from any; answers by `post`; close on the reactor's thread, or when it does not run. Owner: node/.

#pragma once

#include <memory>

#include "system/io/channel.h"
#include "system/net/reactor.h"
#include "system/io/transport.h"
#include "common/base/task.h"

namespace castellan::net {

class HandshakePool;

struct TcpChannelOptions {
  std::string client_id;
  // Runs the callbacks where the channel's user wants them.
  std::function<void(Task)> post;
  size_t connections_max = 8;  // to one endpoint
  io::ClientTransportFactory make_transport;  // none: plaintext
  HandshakePool* handshake_pool = nullptr;               // for the steps of its handshake that take time; none: the reactor
  // A node that does not accept a connection within so long, after one to it has ended, is gone; longer where it is far away (system/net/distance.h).
  Duration lost_after = std::chrono::milliseconds(20);
  // The numeric addresses of a host name. Called on the reactor's thread, calls back there. None: the system's resolver.
  using Resolved = std::function<void(Result<std::vector<std::string>> addresses)>;
  std::function<void(const std::string& host, Resolved done)> resolve;
  // Called by `post` when a connection that has carried a request of this API ends, idle or not, whichever side ends it. Not after close().
  struct {
    int16_t api_key = -1;
    std::function<void()> on_end;
  } watched;
};

class TcpChannel : public io::Channel {
 public:
  TcpChannel(Reactor& reactor, TcpChannelOptions options);
  ~TcpChannel() override;

  void send(const io::Endpoint& to, int16_t api_key, int16_t api_version, Bytes body, Duration timeout, Callback done) override;
  void probe(const io::Endpoint& to, int16_t api_key, int16_t api_version, Bytes body, Duration timeout, Callback done) override;

  // Ends the connections to all endpoints but this one; what is in flight there gets NETWORK_EXCEPTION. Any thread.
  void keep_only(const io::Endpoint& to);
  void on_connection(std::function<void(const io::Endpoint&)> made) override;
  void mistrust(const io::Endpoint& to) override;
  // Ends everything; later requests get NETWORK_EXCEPTION.
  void close();

  struct Core;

 private:
  std::shared_ptr<Core> core_;
};

}  // namespace castellan::net
