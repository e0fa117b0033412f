// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The questions that answers about metadata ask of an image, with the listener of the client in mind.

#pragma once

#include <algorithm>
#include <span>
#include <string_view>
#include <vector>

#include "metadata/image/image.h"

namespace castellan::broker {

class Broker;
class Processor;

struct MetadataView {
  const image::Image& image;
  std::string_view listener;
  Broker* without_lease = nullptr;  // the broker that responds, if it has no lease

  // Of the processor's image. Only reactor 0 can find isolated partitions, so the others must check the lease first.
  static MetadataView of(Processor& processor, std::string_view listener);

  // Returns the unfenced brokers that have the client's listener, by id. If there are none, it returns `self`, because
  // librdkafka closes all its connections after an empty list, and does not bootstrap again. The result is empty only
  // if `self` is not registered with that listener. The handler then closes the connection.
  std::vector<const image::BrokerRegistration*> listed_brokers(NodeId self) const;
  const image::Endpoint* endpoint(NodeId broker) const;
  bool alive(NodeId broker) const;
  // The image's leader, but no_node where this broker has probably been replaced (Lease::expects_successor).
  NodeId leader(const image::Topic& topic, int32_t index, const image::Partition& partition) const;
  // Replicas that cannot serve this client: their broker is away or fenced, lacks the listener, or lost their directory.
  std::vector<int32_t> offline_replicas(const image::Partition& partition) const;
};

// The addresses of leaders that an answer names, so that a client goes there at once (KIP-951). `Endpoint` is the answer's own type.
template <class Endpoint>
void name_leaders(const MetadataView& view, const std::vector<NodeId>& leaders, NodeId but, std::vector<Endpoint>& endpoints) {
  for (const NodeId leader : leaders) {
    const auto* endpoint = leader == but ? nullptr : view.endpoint(leader);
    if (!endpoint || std::ranges::any_of(endpoints, [&](const Endpoint& named) { return named.node_id == leader.value; })) continue;
    auto& to = endpoints.emplace_back();
    to.node_id = leader.value;
    to.host = endpoint->host;
    to.port = endpoint->port;
    to.rack = view.image.cluster.broker(leader)->rack;
  }
}

// Why a connection is closed when MetadataView::listed_brokers is empty.
inline constexpr std::string_view no_broker_to_list = "the metadata has no broker with this connection's listener";

std::vector<int32_t> to_numbers(std::span<const NodeId> nodes);

}  // namespace castellan::broker
