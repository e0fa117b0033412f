// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Producers with acks=1 that stay with a leader for as long as it acknowledges their records, and the checker of the
// broker lease: what a broker acknowledges after the controller has fenced it and elected another leader must be in
// that leader's log.
//
// Two acknowledgements are not checked, because no lease prevents them. One is by a broker that has lost a partition
// without being fenced, as in a preferred election. The other is of a request that was sent before the broker's
// connection to the controller broke.
//
// One thread.

#pragma once

#include <map>
#include <memory>
#include <vector>

#include "sim/replicas/broker_host.h"
#include "sim/replicas/history.h"

namespace castellan::sim {

class LeaseProbes {
 public:
  // All of it outlives the probes.
  struct World {
    Schedule& schedule;
    Network& network;
    const ControllerHost& controller;
    const std::vector<std::unique_ptr<BrokerHost>>& brokers;
    History& history;
    Report& report;
  };

  LeaseProbes(World world, Prng random, TopicId topic, int32_t partitions);

  // After each event.
  void note_fencing();
  void note_disconnect(int broker) { disconnected_at_[broker] = world_.schedule.now(); }
  void finish() { finishing_ = true; }

 private:
  struct Probe {
    int32_t partition = 0;
    int broker = 0;
    MonotonicTime sent;
    std::string value;
  };

  void send_later(int32_t partition, int broker);
  void send(const Probe& probe);
  void check(const Probe& probe, int64_t offset);
  int leader_of(int32_t partition) const;

  World world_;
  Prng random_;
  TopicId topic_;
  ImagePtr seen_;
  std::map<int, Offset> fenced_at_;
  std::map<int, MonotonicTime> disconnected_at_;
  int64_t records_ = 0;
  bool finishing_ = false;
};

}  // namespace castellan::sim
