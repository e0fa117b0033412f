// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the endings with a loss have in common: topics without retention, brokers that stay away, and small
// disturbances. None of these takes an acknowledged record from a disk. One thread, at the top level.

#pragma once

#include "sim/cluster/cluster.h"
#include "sim/workloads/workloads.h"

namespace castellan::sim::cluster {

class Scene {
 public:
  Scene(Environment& environment, Cluster& cluster, Workloads& workloads, Prng& random)
      : environment_(environment), cluster_(cluster), workloads_(workloads), random_(random) {}

  // Asks for a topic, whose partitions the short producers then write to. Returns whether it exists.
  bool create_topic(const std::string& name, int32_t partitions);
  // Returns the partitions of those topics that the metadata has.
  std::vector<TopicPartition> partitions() const;
  // Asks for the reassignment until it is complete. Returns false after a few seconds.
  bool reassign(const TopicPartition& name, const std::vector<int32_t>& replicas);

  // Stops or kills the broker, or cuts its power if each record is synced. It stays down until bring_back().
  void take_down(BrokerMachine& broker);
  // Cuts the running broker off from all other nodes until calm().
  void isolate(const BrokerMachine& broker);
  void bring_back(BrokerMachine& broker);
  // Restarts brokers that are not away, fills disks, and moves replicas and leaders, for a few seconds.
  void disturb();
  // Ends all disturbances, and starts no broker.
  void calm();
  // Lets up to `max_ms` pass.
  void pause(int64_t max_ms);

  BrokerMachine& any_broker() { return *cluster_.brokers[random_.below(cluster_.brokers.size())]; }
  // Returns different brokers, at least one.
  std::vector<int32_t> any_replicas();

 private:
  void disturb_once();
  void fill_or_free_disk(BrokerMachine& broker);

  Environment& environment_;
  Cluster& cluster_;
  Workloads& workloads_;
  Prng& random_;
  std::set<std::string> topics_;
  std::set<int> away_;
};

}  // namespace castellan::sim::cluster
