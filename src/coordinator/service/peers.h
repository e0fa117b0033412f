// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Requests of a coordinator to other brokers, of either kind, and to its own: markers, verifications, share state.
//
//   peers.ask<wire::WriteTxnMarkersResponse>(peers.leader_of(topic, 3), request, [](auto response) { ... });
//
// A request goes in the highest version that both ends have. The response comes once, never from inside ask and not
// after stop. An error says that there was none (system/io/channel.h; BROKER_NOT_AVAILABLE also for no_node), or
// UNSUPPORTED_VERSION. Nothing is repeated here. So many requests to one broker are in flight at most that fetches
// always find a connection; further ones wait, so callers gather what they have to ask.
//
// Owner: broker/. One loop.

#pragma once

#include <map>

#include "system/io/node_client.h"

namespace castellan::store {
struct Context;
}

namespace castellan::coordinator {

class Peers {
 public:
  // Hands a request's body to this broker's own handlers.
  using Loopback = std::function<void(int16_t api_key, int16_t version, Bytes body, io::Channel::Callback done)>;
  static constexpr size_t max_in_flight = 24;

  Peers(store::Context& context, io::Channel& channel, Loopback loopback);

  template <class Response, class Request>
  void ask(NodeId broker, Request request, std::function<void(Result<Response>)> done) {
    auto on_response = [this, done = std::move(done)](Result<Response*> response) {
      if (stopped_) return;
      if (!response) return done(unexpected(std::move(response).error()));
      done(std::move(**response));
    };
    ask(broker, io::NodeRequest::of<Response>(std::move(request), latest_stable_version(Request::info().key), timeout(),
                                              std::move(on_response)));
  }

  // As the metadata has it; no_node when there is none.
  NodeId leader_of(std::string_view topic, int32_t partition) const;
  void stop() { stopped_ = true; }

 private:
  struct Peer {
    Peer(io::Channel& channel, io::NodeClient::Options options) : client(channel, std::move(options)) {}

    io::NodeClient client;
    IncarnationId incarnation;  // whose versions the client has
    bool awaits_versions = false;
  };

  static int16_t latest_stable_version(int16_t api_key);
  Duration timeout() const;
  Peer& peer_of(NodeId broker);
  void ask(NodeId broker, io::NodeRequest request);
  void ask_self(io::NodeRequest request);
  void send_queued(NodeId broker);
  void request_versions(NodeId broker, const io::Endpoint& endpoint);
  void reject(io::NodeRequest request, Error error);

  store::Context& context_;
  io::Channel& channel_;
  Loopback loopback_;
  std::map<NodeId, Peer> peers_;
  bool stopped_ = false;
};

}  // namespace castellan::coordinator
