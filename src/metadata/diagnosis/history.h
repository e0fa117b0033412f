// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Compares successive observations of a cluster. One observation cannot distinguish an offline replica from one that
// was just created, or a stalled copy from a slow one. Pure.
//
//   history.observe(cluster, now);   // before each diagnose(cluster)

#pragma once

#include <chrono>
#include <map>
#include <utility>

#include "metadata/diagnosis/cluster.h"

namespace castellan::diagnosis {

// A missing replica or an idle copy counts as a fault after this time.
inline constexpr std::chrono::seconds confirmation_time{3};

class History {
 public:
  // Sets Broker::idle_for, Replica::missing_for and Cluster::missing_bytes.
  // `measured` is the time of the cluster's sizes.
  void observe(Cluster& cluster, MonotonicTime measured);

 private:
  struct Copied {
    int64_t bytes = 0;  // of a broker's replicas outside the ISR
    MonotonicTime since;
  };

  std::map<NodeId, Copied> copied_;
  std::map<std::pair<TopicPartition, NodeId>, MonotonicTime> missing_since_;
};

}  // namespace castellan::diagnosis
