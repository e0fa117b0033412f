// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The broker's way to the active controller: this process's own without a socket, another node's over the network, a client's
// request in an Envelope (KIP-590). Answers come back on the broker's loop, after the image that has what they acknowledge: the
// local controller sees to that itself; after the answer of another one, the leader is asked how far the log is committed, and the
// answer waits until this broker has read that far.
//
// While no controller is active (a start, a change of leader) a client's request is tried again until its time is over, and at
// once when a leader is heard of; the broker's own requests come back, it tries again itself. A client's time is request.timeout.ms,
// or the timeout in its request if that is shorter (server/forwarding/request_timeout.h).
//
// Thread: the broker's reactor; on_view from any.

#pragma once

#include "system/io/clock.h"
#include "system/io/controller_channel.h"
#include "system/io/loop.h"
#include "server/forwarding/controller_versions.h"
#include "metadata/quorum/metadata_node.h"

namespace castellan::node {

class ActiveController : public io::ControllerChannel {
 public:
  struct Limits {
    Duration client_patience;   // how long a client's request is tried
    Duration own_timeout;       // for one attempt of the broker's own
  };
  // Closes the channel's connections to all endpoints but this one. Any thread.
  using KeepOnly = std::function<void(const io::Endpoint&)>;
  ActiveController(quorum::MetadataNode& node, io::Loop& loop, io::Channel& channel, KeepOnly keep_only, const io::Clock& clock, Limits limits)
      : node_(node), loop_(loop), channel_(channel), keep_only_(std::move(keep_only)), clock_(clock), limits_(limits), versions_(channel, clock) {}

  void call(io::ControllerRequest request, Callback done) override;
  wire::VersionRange versions(int16_t api_key, wire::VersionRange own) const override { return versions_.both(api_key, own); }

  // The quorum has another leader, or its leader is active now.
  void on_view(const quorum::QuorumView& view);
  // The broker has this much of the metadata.
  void on_image(Offset last);
  // What is due.
  void tick(MonotonicTime now);
  MonotonicTime next_deadline() const;

 private:
  struct Call {
    io::ControllerRequest request;
    Callback done;
    MonotonicTime give_up;
    MonotonicTime deadline = MonotonicTime::never();  // by the timeout in the request

    bool of_client() const { return !request.principal.empty(); }
  };
  using CallPtr = std::shared_ptr<Call>;
  struct Answered {
    CallPtr call;
    Bytes body;
    Offset needs;            // the image that has what the answer says
    MonotonicTime give_up;
  };

  void attempt(CallPtr call);
  void ask_local(CallPtr call);
  // False when the call has timed out already.
  bool end_local_call(const CallPtr& call);
  void ask_remote(CallPtr call, const io::Endpoint& leader);
  void on_answer(CallPtr call, Result<Bytes> body);
  void wait_for_image(CallPtr call, Bytes body, const io::Endpoint& leader);
  void attempt_all();

  quorum::MetadataNode& node_;
  io::Loop& loop_;
  io::Channel& channel_;
  KeepOnly keep_only_;
  const io::Clock& clock_;
  Limits limits_;
  ControllerVersions versions_;
  Offset image_last_{-1};
  std::vector<std::pair<MonotonicTime, CallPtr>> again_;
  std::vector<Answered> answered_;
  std::multimap<MonotonicTime, CallPtr> local_calls_;  // that wait for this node's controller, by their deadlines
};

}  // namespace castellan::node
