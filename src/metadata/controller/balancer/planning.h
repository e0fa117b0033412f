// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One plan of the balancer. It takes seconds for a million partitions, so it is made from copies, on another thread.
//
// The balancer creates it, and reads the result after run() has returned. Pure; one thread at a time.

#pragma once

#include <set>

#include "metadata/balance/continuous_settings.h"
#include "metadata/balance/executor.h"
#include "metadata/controller/balancer/loads.h"

namespace castellan::controller {

balance::BrokerIds broker_ids(std::span<const NodeId> nodes);
// Without its size and its owner. `static_min_isr` applies if neither the topic nor the cluster has that setting.
balance::ObservedPartition observe_partition(const image::Image& image, const image::PartitionKey& key,
                                             int64_t static_min_isr);

struct Planning {
  struct Input {
    image::Image image;
    balance::ContinuousSettings settings;
    Loads loads;
    std::set<image::PartitionKey> resting;
    std::map<image::PartitionKey, balance::BrokerIds> avoided;
    balance::Rule last_rule = balance::Rule::evacuate;
    int64_t static_min_isr = 1;
  };

  Input input;
  std::vector<balance::Broker> brokers;  // The plan is outdated when they change.

  void run();

  // These three are empty if nothing must move.
  balance::Model model;
  std::vector<TopicId> topic_ids;  // beside model.topics
  std::optional<balance::Schedule> schedule;

  std::vector<std::string> problems;
  int64_t stuck_partitions = 0;
  double deviation = 0;

  image::PartitionKey key_of(const balance::Move& move) const {
    const balance::Partition& partition = model.partitions[move.partition];
    return {topic_ids[partition.topic], partition.index};
  }
};

}  // namespace castellan::controller
