// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The disturbances of a run of the whole cluster. Each step begins one, which ends by itself after a while, so that
// several overlap. No step destroys the last copy of a committed record. One thread, at the top level.

#pragma once

#include <set>

#include "sim/cluster/cluster.h"
#include "sim/losses/metadata_runbook.h"
#include "sim/workloads/workloads.h"

namespace castellan::sim::cluster {

class Storm {
 public:
  Storm(Environment& environment, Cluster& cluster, Workloads& workloads)
      : environment_(environment), cluster_(cluster), workloads_(workloads) {}

  // Each step has a generator of its own, so that a run with fewer steps begins in the same way.
  void step(Prng random);
  // Ends every disturbance.
  void calm();
  // Returns whether a bit was flipped in the partition.
  bool was_damaged(const TopicPartition& name) const { return damaged_.contains(name); }

 private:
  // False if that is not possible now.
  bool begin(Disturbance disturbance, BrokerMachine& victim, const TopicPartition& partition);
  void start_with_power_failure(BrokerMachine& victim);
  bool disturb_process(Disturbance disturbance, BrokerMachine& victim);
  bool disturb_controllers(Disturbance disturbance);
  void partition_network(const BrokerMachine& victim);
  bool administer(Disturbance disturbance, const BrokerMachine& victim, const TopicPartition& partition);
  void administer_meanwhile(const BrokerMachine& victim, const TopicPartition& partition);
  // Not after the calm has begun.
  void later(Duration delay, std::function<void()> work);
  Duration up_to(int64_t milliseconds);
  void restart(BrokerMachine& victim, bool cleanly);

  // --- storm_disk.cc
  bool disturb_disk(Disturbance disturbance, BrokerMachine& victim, const TopicPartition& partition);
  void fill_disk(BrokerMachine& victim, const std::string& directory);
  void free_pages(DataDisk::Faults& faults, int pages_left);
  bool flip_bits(const TopicPartition& partition, bool while_running);
  void flip_bit(BrokerMachine& victim, const TopicPartition& partition, int64_t committed_end);
  // Whether `victim` may lose what it has not synced. If so, the other brokers keep their records until it is back.
  bool risk_unsynced_records(BrokerMachine& victim);
  bool has_risk();

  // --- storm_outages.cc
  bool risk_whole_disk(BrokerMachine& victim);
  bool replace_disk(BrokerMachine& victim);
  void install_new_disk(BrokerMachine& victim);
  bool remove_disk(BrokerMachine& victim);
  bool restore_old_copy(BrokerMachine& victim);
  bool restore_old_controllers(BrokerMachine& victim);
  bool crash_all(BrokerMachine& victim);
  // In a random order, and in half of the calls with pauses, which leave the first ones behind.
  void for_each_broker(const std::function<void(BrokerMachine&)>& end);
  void stop_and_wait(BrokerMachine& broker);
  void start_brokers_late();

  // --- sim/tiered/storm_tiered.cc
  void disturb_store(Disturbance disturbance, const BrokerMachine& victim);
  void elect_uncleanly();
  void change_tiering();

  Environment& environment_;
  Cluster& cluster_;
  Workloads& workloads_;
  Prng random_{0};
  struct Risk {
    int broker = 0;
    std::optional<BrokerEpoch> epoch;  // it has to register again
  };
  std::optional<Risk> risk_;
  std::optional<ControllerCopies> controller_copies_;
  std::map<TopicPartition, std::set<int64_t>> damaged_;  // base offsets of batches
  std::map<TopicPartition, int> damaged_replica_;        // the first one of each partition
  std::set<TopicPartition> reassigned_;
};

}  // namespace castellan::sim::cluster
