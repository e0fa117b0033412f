// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/diagnosis/cluster.h"

#include <algorithm>

#include "common/config/throttled_replicas.h"
#include "common/config/typed_key.h"

namespace castellan::diagnosis {

const Replica* Partition::replica(NodeId broker) const {
  const auto found = std::ranges::find(replicas, broker, &Replica::broker);
  return found == replicas.end() ? nullptr : &*found;
}

void Partition::mark_throttled(const config::ConfigMap& topic_settings) {
  const auto is_listed = [&](config::TopicKey<> key, const Replica& replica) {
    const auto list = topic_settings.find(key);
    return list != topic_settings.end() && config::names_replica(list->second, name.index, replica.broker);
  };
  for (Replica& replica : replicas) {
    replica.is_throttled_as_leader = is_listed("leader.replication.throttled.replicas", replica);
    replica.is_throttled_as_follower = is_listed("follower.replication.throttled.replicas", replica);
  }
}

const Broker& Cluster::broker(NodeId id) const {
  static const Broker unlisted;
  const auto found = brokers.find(id);
  return found == brokers.end() ? unlisted : found->second;
}

}  // namespace castellan::diagnosis
