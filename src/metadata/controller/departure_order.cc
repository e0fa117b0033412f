// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/departure_order.h"

#include <algorithm>

namespace castellan::controller {

NodeId find_earlier_departure(const Context& context, const image::BrokerRegistration& broker) {
  using enum Heartbeats::Presence;
  const auto has_presence = [&context](Heartbeats::Presence presence) {
    return [&context, presence](NodeId id) {
      const image::BrokerRegistration* other = context.image.cluster.broker(id);
      return other != nullptr && !other->fenced && context.heartbeats->presence(*other) == presence;
    };
  };
  if (!has_presence(restarted)(broker.id) || planted(Fault::silent_broker_elected)) return no_node;
  const auto is_silent = has_presence(silent);
  bool has_silent_broker = false;
  for (const auto& [id, other] : context.image.cluster.brokers) has_silent_broker |= is_silent(id);
  if (!has_silent_broker) return no_node;

  for (const image::PartitionKey& key : context.image.topics.of_broker(broker.id)) {
    const auto isr = context.image.topics.partition(key)->isr();
    // A member that sends heartbeats can lead, whatever the order of the others.
    if (!image::contains(isr, broker.id) || std::ranges::any_of(isr, has_presence(sends_heartbeats))) continue;
    if (const auto found = std::ranges::find_if(isr, is_silent); found != isr.end()) return *found;
  }
  return no_node;
}

}  // namespace castellan::controller
