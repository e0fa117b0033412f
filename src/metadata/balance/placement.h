// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The replicas of each partition while a plan is made, and the sums that the rules need. Brokers and partitions are
// indexes into the model. Pure. The model and the settings must outlive it.

#pragma once

#include <span>
#include <utility>

#include "metadata/balance/planner.h"

namespace castellan::balance {

class Placement {
 public:
  Placement(const Model& model, const Settings& settings);

  const Model& model() const { return model_; }
  const Settings& settings() const { return settings_; }
  // The brokers that accept replicas, and the number of their racks. Those racks have the lowest numbers.
  const std::vector<uint32_t>& receivers() const { return receivers_; }
  uint32_t racks() const { return racks_; }
  uint32_t rack_of(uint32_t broker) const { return brokers_[broker].rack; }
  int64_t bytes_on(uint32_t broker) const { return brokers_[broker].bytes; }
  int64_t replicas_on(uint32_t broker) const { return brokers_[broker].replicas; }
  int64_t disk_limit(uint32_t broker) const { return brokers_[broker].disk_limit; }
  bool has_room(uint32_t broker, int64_t bytes) const { return bytes <= disk_limit(broker) - bytes_on(broker); }
  // The broker has room for the partition, and has not failed to copy it. The copy stops no writes.
  bool can_take(uint32_t partition, uint32_t broker) const;

  std::span<const uint32_t> replicas(uint32_t partition) const { return replicas_[partition]; }
  bool holds(uint32_t partition, uint32_t broker) const;
  bool has_leaving_replica(uint32_t partition) const;
  // It accepts acks=all now, and would refuse that while a new replica is copied.
  bool stops_writes_if_copied(uint32_t partition) const;
  // Rules 2 and 3 may change it.
  bool is_movable(uint32_t partition) const;
  // Rules 4 and 5 may change it. They add no load to a partition that lacks in-sync replicas.
  bool is_movable_and_in_sync(uint32_t partition) const;
  // The replicas that the partition has in that broker's rack.
  int in_rack_of(uint32_t partition, uint32_t broker) const;
  bool lacks_racks(uint32_t partition) const;
  // The move leaves the replicas at least as evenly spread over the racks.
  bool keeps_racks(uint32_t partition, uint32_t from, uint32_t to) const;
  // The replicas that the broker has of the partition's topic.
  int32_t topic_replicas(uint32_t partition, uint32_t broker) const;

  void add(uint32_t partition, uint32_t broker, Rule rule);
  void remove(uint32_t partition, uint32_t broker, Rule rule);
  // The new replica takes the old one's position in the list.
  void replace(uint32_t partition, uint32_t from, uint32_t to, Rule rule);
  void prefer(uint32_t partition, uint32_t broker);
  // The calls of those four so far.
  uint64_t changes() const { return changes_; }

  // The differences from the model, by rule. Within a rule, partitions with fewer in-sync replicas come first.
  std::vector<Move> moves() const;

 private:
  struct BrokerState {
    uint32_t rack = 0;
    int64_t disk_limit = 0;
    int64_t bytes = 0;
    int64_t replicas = 0;
  };
  struct TopicCount {
    uint32_t broker = 0;
    int32_t replicas = 0;
  };

  void number_racks();
  void count(uint32_t partition, uint32_t broker, int sign);
  void note_change(uint32_t partition, Rule rule);

  const Model& model_;
  const Settings& settings_;
  std::vector<BrokerState> brokers_;
  std::vector<uint32_t> receivers_;
  uint32_t racks_ = 0;
  std::vector<std::vector<uint32_t>> replicas_;
  std::vector<std::vector<TopicCount>> topics_;  // each sorted by broker
  std::vector<std::optional<Rule>> rules_;
  uint64_t changes_ = 0;
};

}  // namespace castellan::balance
