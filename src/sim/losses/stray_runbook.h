// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What an operator does with `castellan storage adopt`, by that tool's own code. A failure of the tool is a violation.
// One thread, at the top level.

#pragma once

#include "sim/cluster/cluster.h"

namespace castellan::sim::cluster {

// Returns the paths of the broker's strays of that partition that have had records.
std::vector<std::string> find_strays(BrokerMachine& broker, const TopicPartition& name);
// Adopts those strays on a broker that is down. Without any, it does what --all does.
void adopt_strays(Environment& environment, Cluster& cluster, BrokerMachine& broker,
                  const std::vector<std::string>& strays);
// Stops the broker and adopts the strays that its offline replicas name, if there are any. The broker stays down.
void adopt_named_strays(Environment& environment, Cluster& cluster, BrokerMachine& broker);

}  // namespace castellan::sim::cluster
