// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Hands the requests of the controller's listeners to who answers them: the node itself (own_answers.h) or its metadata half. Those that
// brokers pass on in an Envelope are taken out of it. Clients are held to their request_percentage; nodes never are.
//
// Thread: the reactor's.

#pragma once

#include "broker/quotas.h"
#include "broker/state_limit.h"
#include "system/net/reactor.h"
#include "system/net/request.h"
#include "server/node/listeners/heartbeat_connections.h"
#include "server/node/listeners/net_request.h"
#include "server/node/listeners/own_answers.h"

namespace castellan::node {

class ControllerListener : public net::RequestSink {
 public:
  // `workers` runs what takes time.
  ControllerListener(quorum::MetadataNode& node, net::Reactor& reactor, quorum::Executor& workers,
                     const io::Clock& clock, broker::Quotas& quotas, const broker::StateLimit& state_limit, config::ServerConfigPtr config,
                     std::string cluster_id)
      : node_(node),
        reactor_(reactor),
        workers_(workers),
        clock_(clock),
        quotas_(quotas),
        state_limit_(state_limit),
        config_(config),
        own_(node, std::move(config), std::move(cluster_id)) {}
  void on_request(net::Request request) override;
  void on_closed(const net::ConnectionInfo& connection) override;

 private:
  using Answered = std::function<void(Result<Bytes>)>;

  // Only early.start.listeners serve before the ACLs are loaded.
  bool starts_early(const std::string& listener) const;
  void dispatch(std::shared_ptr<NetRequest> waiting, const security::Rights& rights);
  void answer_here(std::shared_ptr<NetRequest> request);
  // An election is over in a moment, and Apache Kafka's admin client, once told that nobody leads, asks no second time: its call fails when
  // its whole timeout has passed. So the answer waits for a leader, for that long at most.
  void answer_when_led(std::shared_ptr<NetRequest> request, Duration patience);
  // Returns the response to a call that would add partitions beyond the limit on stored state.
  std::optional<Result<Bytes>> refusal_of(const wire::RequestStart& start, const quorum::MetadataRequest& call) const;
  void open_envelope(net::Request request, const security::Rights& rights);
  // Passes the call on; `done` is called on the reactor's thread. That this node is not the active controller is said as the API
  // says it.
  void ask(quorum::MetadataRequest call, Answered done);
  // The levels of this node's loggers are changed here, and the controller decides on the other resources (KIP-412, KIP-919).
  void alter_configs(quorum::MetadataRequest call, const security::Rights& rights, Answered done);

  quorum::MetadataNode& node_;
  net::Reactor& reactor_;
  quorum::Executor& workers_;
  const io::Clock& clock_;
  broker::Quotas& quotas_;
  const broker::StateLimit& state_limit_;
  config::ServerConfigPtr config_;
  OwnAnswers own_;
  HeartbeatConnections heartbeats_;
};

}  // namespace castellan::node
