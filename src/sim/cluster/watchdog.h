// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The checkers that run during the storm, at least four times a second: what a broker owes even while things go wrong.
// One thread, at the top level.

#pragma once

#include "sim/cluster/storm.h"

namespace castellan::sim::cluster {

class Watchdog {
 public:
  Watchdog(Environment& environment, Cluster& cluster, const Storm& storm)
      : environment_(environment), cluster_(cluster), storm_(storm) {}

  ~Watchdog() { environment_.before_rename = nullptr; }

  // Checks now, and from now on.
  void start();

 private:
  struct Expired {
    int life = 0;
    int64_t base_offset = -1;
    std::optional<MonotonicTime> since;  // when it was first seen to be due
  };

  struct Changes {
    int life = 0;
    std::string directory;
    uint64_t truncations = 0;
    int checks_left = 0;
  };

  void check();
  void check_wake_ups();
  void check_changed_logs(BrokerMachine& broker);
  bool checks_durability() const;
  void check_responses(BrokerMachine& broker);
  void check_waiting_fetches(BrokerMachine& broker);
  void check_idle_partitions(BrokerMachine& broker);
  void check_idle_followers(BrokerMachine& broker);
  void check_retention(BrokerMachine& broker);
  void check_reported_damage(BrokerMachine& broker);
  void check_recovered_logs(BrokerMachine& broker);

  Environment& environment_;
  Cluster& cluster_;
  const Storm& storm_;
  std::map<std::pair<int, int32_t>, Expired> expired_;  // the oldest segment, by broker and partition
  std::map<int, int> checked_life_;
  std::map<std::pair<int, TopicPartition>, Changes> changes_;
};

}  // namespace castellan::sim::cluster
