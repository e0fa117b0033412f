// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/balance/model.h"

#include <fmt/format.h>

#include <set>

namespace castellan::balance {

int64_t Broker::disk_limit(const Settings& settings) const {
  const int percent = settings.disk_limit_percent;
  return std::max<int64_t>(percent_of(capacity, percent) - percent_of(other_bytes, 100 - percent), 0);
}

void Model::complete_brokers() {
  std::ranges::sort(brokers, {}, &Broker::id);
  std::set<int32_t> unregistered;
  for (const Partition& partition : partitions) {
    for (const int32_t id : partition.replicas) {
      if (find_broker(id) == brokers.size()) unregistered.insert(id);
    }
  }
  for (const int32_t id : unregistered) brokers.push_back({.id = id, .fenced = true, .dead = true});
  std::ranges::sort(brokers, {}, &Broker::id);
}

uint32_t Model::find_broker(int32_t id) const {
  // Ids are often consecutive. A plan looks up every replica several times, so that saves a twentieth of its time.
  const auto guess = static_cast<size_t>(brokers.empty() ? 0 : int64_t{id} - brokers.front().id);
  if (guess < brokers.size() && brokers[guess].id == id) return static_cast<uint32_t>(guess);
  auto found = std::ranges::lower_bound(brokers, id, {}, &Broker::id);
  if (found != brokers.end() && found->id != id) found = brokers.end();
  return static_cast<uint32_t>(found - brokers.begin());
}

std::string Model::name_of(const Partition& partition) const {
  return fmt::format("{}-{}", topics[partition.topic].name, partition.index);
}

BrokerIds without(BrokerIds ids, const BrokerIds& others) {
  std::erase_if(ids, [&](int32_t id) { return contains(others, id); });
  return ids;
}

}  // namespace castellan::balance
