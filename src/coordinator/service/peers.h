// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Requests of a coordinator to other brokers, of either kind, and to its own: markers, verifications, share state.
//
//   peers.ask<wire::WriteTxnMarkersResponse>(peers.leader_of(topic, 3), request, [](auto answer) { ... });
//
// A request goes in the highest version that both ends have. The answer comes once, never from inside ask and not after
// stop. An error says that there was none (system/io/channel.h; BROKER_NOT_AVAILABLE also for no_node), or
// UNSUPPORTED_VERSION. Nothing is repeated here. So many requests to one broker are under way at most that fetches
// always find a connection; further ones wait, so callers gather what they have to ask.
//
// Owner: broker/. One loop.

#pragma once

#include <deque>
#include <map>
#include <memory>

#include "protocol/wire/tables.h"
#include "system/io/channel.h"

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
    ask(broker, {Request::info().key, std::make_shared<Request>(std::move(request)),
                 [done = std::move(done)](Result<void*> response) {
                   if (!response) return done(unexpected(std::move(response).error()));
                   done(std::move(*static_cast<Response*>(*response)));
                 }});
  }

  // As the metadata has it; no_node when there is none.
  NodeId leader_of(std::string_view topic, int32_t partition) const;
  void stop() { stopped_ = true; }

 private:
  struct Call {
    int16_t api_key;
    std::shared_ptr<const void> request;
    std::function<void(Result<void*> response)> done;
  };
  struct Peer {
    std::map<int16_t, int16_t> versions;  // the highest of each API; empty: not known
    IncarnationId incarnation;            // whose they are
    bool asks_versions = false;
    size_t under_way = 0;
    std::deque<Call> waiting;
  };

  void ask(NodeId broker, Call call);
  void ask_self(Call call);
  void send_waiting(NodeId broker);
  void ask_versions(NodeId broker, const io::Endpoint& endpoint);
  void refuse(Call call, Error error);
  void finish(const Call& call, int16_t version, const Result<Bytes>& answer) const;

  store::Context& context_;
  io::Channel& channel_;
  Loopback loopback_;
  std::map<NodeId, Peer> peers_;
  bool stopped_ = false;
};

}  // namespace castellan::coordinator
