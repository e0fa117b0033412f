// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/metadata_view.h"

#include "broker/broker.h"
#include "broker/membership/lease.h"
#include "broker/processor.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker {

MetadataView MetadataView::of(Processor& processor, std::string_view listener) {
  Broker& broker = processor.broker();
  const bool lacks_lease = processor.is_reactor_0() && !broker.lease().is_held(broker.now());
  return {processor.image(), listener, lacks_lease ? &broker : nullptr};
}

std::vector<const image::BrokerRegistration*> MetadataView::listed_brokers(NodeId self) const {
  std::vector<const image::BrokerRegistration*> brokers;
  for (const auto& [id, broker] : image.cluster.brokers) {
    if (!broker.fenced && broker.endpoint(listener)) brokers.push_back(&broker);
  }
  if (brokers.empty() && endpoint(self)) brokers.push_back(image.cluster.broker(self));
  return brokers;
}

const image::Endpoint* MetadataView::endpoint(NodeId id) const {
  const auto* broker = image.cluster.broker(id);
  return broker ? broker->endpoint(listener) : nullptr;
}

bool MetadataView::alive(NodeId id) const {
  const auto* broker = image.cluster.broker(id);
  return broker && !broker->fenced && broker->endpoint(listener);
}

NodeId MetadataView::leader(const image::Topic& topic, int32_t index, const image::Partition& partition) const {
  if (!without_lease || partition.leader() != without_lease->node_id()) return partition.leader();
  const Partition* led = without_lease->partitions().hosted({topic.id, index});
  return led && without_lease->lease().expects_successor(*led, without_lease->now()) ? no_node : partition.leader();
}

std::vector<int32_t> MetadataView::offline_replicas(const image::Partition& partition) const {
  std::vector<int32_t> offline;
  const auto replicas = partition.replicas();
  for (size_t i = 0; i < replicas.size(); ++i) {
    const auto* broker = image.cluster.broker(replicas[i]);
    if (!broker || broker->fenced || !broker->endpoint(listener) || !broker->has_online_directory(partition.directory(i))) offline.push_back(replicas[i].value);
  }
  return offline;
}

std::vector<int32_t> to_numbers(std::span<const NodeId> nodes) {
  std::vector<int32_t> numbers;
  numbers.reserve(nodes.size());
  for (const NodeId node : nodes) numbers.push_back(node.value);
  return numbers;
}

}  // namespace castellan::broker
