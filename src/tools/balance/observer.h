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
// Has the broker read each of its directories, and adds their folders. One that it cannot read becomes offline, and a
// replica that lacks its folder or a segment is removed. A broker may notice neither while the partitions are idle.
Result<std::vector<LogDir>> confirm_on_disk(Admin& admin, int32_t broker, std::vector<LogDir> directories);
// Removes the old replicas from the ISR whose broker is silent: one that has lost power stays there until its session
// expires. If a new replica is in sync, it also removes those that their broker does not confirm.
Result<ObservedPartitions> confirm_old_replicas(Admin& admin, ObservedPartitions reassignments);
// A broker that does not respond counts as fenced.
Result<balance::Observation> observe_moves(Admin& admin, const Reassignments& running);

}  // namespace castellan::cli::balancer
