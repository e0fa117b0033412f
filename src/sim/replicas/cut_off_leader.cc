// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A broker loses the controller and keeps its clients: the cases that the broker lease is for.

#include "sim/replicas/replica_world.h"

namespace castellan::sim {

void ReplicaWorld::cut_off_from_controller(BrokerHost& victim, Prng& own) {
  using std::chrono::milliseconds;
  std::set<int> side{victim.id()};
  if (own.chance(0.4)) side.insert(static_cast<int>(own.below(brokers_.size())) + 1);
  const bool from_brokers = own.chance(0.7);
  const bool refuses = own.chance(0.3);
  // A response that is on its way still arrives.
  const bool one_way = !refuses && own.chance(0.5);
  if (one_way) {
    controller_->delay_heartbeat_responses(milliseconds(own.between(0, 800)));
    run_until([] { return false; }, milliseconds(own.between(0, 400)));
  }
  for (const int id : side) {
    if (trace) trace("broker {} is cut off from the controller{}", id, from_brokers ? " and from other brokers" : "");
    cut(id, false, true, !one_way);
    for (const auto& other : brokers_) {
      if (!from_brokers || side.contains(other->id())) continue;
      network.cut(id, other->id());
      network.cut(other->id(), id);
    }
  }
  controller_->delay_heartbeat_responses({});
  if (refuses && victim.running()) refuse_connections(victim);
  run_until([] { return false; }, milliseconds(own.between(0, 2000)));
}

// As a firewall that rejects, or a proxy that ends: the controller takes the broker for gone
// (metadata/controller/broker_watch.h).
void ReplicaWorld::refuse_connections(BrokerHost& victim) {
  if (trace) trace("the heartbeat connection of broker {} breaks, and its address refuses connections", victim.id());
  if (probes_) probes_->note_disconnect(victim.id());
  victim.tell([&victim] { victim.broker().on_controller_disconnected(); });
  run_until([] { return false; }, std::chrono::milliseconds(50));
  controller_->fence_gone(NodeId{victim.id()}, epoch_of(victim.id()));
}

}  // namespace castellan::sim
