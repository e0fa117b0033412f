// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Models for the balancer's tests, and the sums by which they judge a plan.

#pragma once

#include <map>
#include <set>

#include "metadata/balance/schedule.h"

namespace castellan::balance {

// One broker for each letter, which is its rack. A '-' has no rack. The ids begin at 0.
inline Model model_with(std::string_view racks) {
  Model model{.topics = {{.name = "t"}}};
  for (const char rack : racks)
    model.brokers.push_back(
        {.id = static_cast<int32_t>(model.brokers.size()), .rack = rack == '-' ? "" : std::string(1, rack)});
  return model;
}

// They are in sync, and belong to the last topic.
inline void add_partitions(Model& model, int count, const BrokerIds& replicas, int64_t bytes = 100) {
  for (int added = 0; added < count; ++added) {
    model.partitions.push_back({.topic = static_cast<uint32_t>(model.topics.size() - 1),
                                .index = static_cast<int32_t>(model.partitions.size()),
                                .replicas = replicas,
                                .isr = replicas,
                                .leader = replicas.front(),
                                .bytes = bytes});
  }
}

inline Model after(Model model, const Plan& plan) {
  for (const Move& move : plan.moves) {
    Partition& partition = model.partitions[move.partition];
    partition.replicas = partition.isr = move.replicas;
    partition.leader = move.replicas.front();
  }
  return model;
}

inline int64_t copied_bytes(const Model& model, const Plan& plan) {
  int64_t sum = 0;
  for (const Move& move : plan.moves) sum += copied_bytes(model, move);
  return sum;
}

struct Sums {
  int64_t bytes = 0;
  int64_t replicas = 0;
  int64_t leaders = 0;
  int64_t traffic = 0;
};

inline std::map<int32_t, Sums> sums_of(const Model& model) {
  std::map<int32_t, Sums> sums;
  for (const Broker& broker : model.brokers) sums[broker.id];
  for (const Partition& partition : model.partitions) {
    for (const int32_t id : partition.replicas) {
      sums[id].bytes += partition.bytes;
      ++sums[id].replicas;
    }
    ++sums[partition.replicas.front()].leaders;
    sums[partition.replicas.front()].traffic += partition.bytes_per_second;
  }
  return sums;
}

inline size_t racks_of(const Model& model, const BrokerIds& brokers) {
  std::set<std::string> racks;
  for (const int32_t id : brokers) racks.insert(model.brokers[model.find_broker(id)].rack);
  return racks.size();
}

}  // namespace castellan::balance
