// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Reads the present state of the reassignments and the disks, for balance::Executor. It changes nothing.
// Blocks. Errors are the cluster's.

#pragma once

#include "tools/balance/requests.h"

namespace castellan::cli::balancer {

// `running` selects the copies that the disks list.
balance::RunningBroker running_broker_of(const std::vector<LogDir>& directories, const Reassignments& running);

// Without sizes and reassignments. A partition that does not exist has no replicas.
using ObservedPartitions = std::map<Partition, balance::ObservedPartition>;
Result<ObservedPartitions> observe_partitions(Admin& admin, const Partitions& partitions);
// Without sizes.
Result<ObservedPartitions> observe_reassignments(Admin& admin, const Reassignments& running);
// A broker that does not respond counts as fenced.
Result<balance::Observation> observe_moves(Admin& admin, const Reassignments& running);

}  // namespace castellan::cli::balancer
