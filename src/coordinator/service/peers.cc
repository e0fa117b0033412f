// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/service/peers.h"

#include "protocol/wire/api.h"
#include "protocol/wire/messages/api_versions_response.h"
#include "replica/manager/context.h"

namespace castellan::coordinator {

Peers::Peers(store::Context& context, io::Channel& channel, Loopback loopback)
    : context_(context), channel_(channel), loopback_(std::move(loopback)) {}

NodeId Peers::leader_of(std::string_view topic, int32_t partition) const {
  const auto* found = context_.image().topics.partition(topic, partition);
  return found ? found->leader() : no_node;
}

int16_t Peers::latest_stable_version(int16_t api_key) {
  const wire::ApiInfo& api = *wire::find_api(api_key);
  return static_cast<int16_t>(api.valid.last - (api.latest_unstable ? 1 : 0));
}

Duration Peers::timeout() const { return context_.server().milliseconds("request.timeout.ms"); }

Peers::Peer& Peers::peer_of(NodeId broker) {
  if (const auto found = peers_.find(broker); found != peers_.end()) return found->second;
  io::NodeClient::Options options{.name = fmt::format("broker {}", broker),
                                  .max_in_flight = max_in_flight,
                                  .reject = std::bind_front(&Peers::reject, this),
                                  .on_capacity = [this, broker] { send_queued(broker); }};
  return peers_.try_emplace(broker, channel_, std::move(options)).first->second;
}

void Peers::ask(NodeId broker, io::NodeRequest request) {
  if (broker == context_.node_id) return ask_self(std::move(request));
  peer_of(broker).client.enqueue(std::move(request));
  send_queued(broker);
}

// Each way takes a turn of the loop: no coordinator is entered from inside another's step.
void Peers::ask_self(io::NodeRequest request) {
  auto body = request.encode(request.max_version);
  if (!body) return reject(std::move(request), body.error());
  context_.loop.post(
      [this, kept = std::make_shared<io::NodeRequest>(std::move(request)), body = std::move(*body)]() mutable {
        loopback_(kept->api_key, kept->max_version, std::move(body), [this, kept](Result<Bytes> response) {
          context_.loop.post([kept, response = std::move(response)] { kept->complete(kept->max_version, response); });
        });
      });
}

void Peers::send_queued(NodeId broker) {
  Peer& peer = peer_of(broker);
  if (stopped_ || !peer.client.has_queued() || peer.awaits_versions) return;
  const auto* known = context_.image().cluster.broker(broker);
  const auto* listener = known ? known->endpoint(context_.static_server().inter_broker_listener_name) : nullptr;
  if (!listener) {
    return peer.client.reject_queued(
        {ErrorCode::BROKER_NOT_AVAILABLE, fmt::format("no address of broker {} is known", broker)});
  }
  const io::Endpoint endpoint{listener->host, listener->port};
  if (std::exchange(peer.incarnation, known->incarnation_id) != known->incarnation_id) peer.client.versions = {};
  if (peer.client.versions.empty()) return request_versions(broker, endpoint);
  peer.client.send_queued(endpoint);
}

void Peers::request_versions(NodeId broker, const io::Endpoint& endpoint) {
  peer_of(broker).awaits_versions = true;
  io::request_api_versions(channel_, endpoint, timeout(), [this, broker](const auto& response) {
    Peer& peer = peer_of(broker);
    peer.awaits_versions = false;
    if (!response) return peer.client.reject_queued(response.error());
    if (response->api_keys.empty())
      return peer.client.reject_queued({ErrorCode::NETWORK_EXCEPTION, fmt::format("broker {} offers nothing", broker)});
    peer.client.versions = wire::NodeApiVersions(*response);
    send_queued(broker);
  });
}

void Peers::reject(io::NodeRequest request, Error error) {
  context_.loop.post([request = std::move(request), error = std::move(error)] { request.done(unexpected(error)); });
}

}  // namespace castellan::coordinator
