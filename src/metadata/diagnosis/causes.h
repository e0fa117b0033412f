// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The rules and the texts behind metadata/diagnosis/diagnosis.h. Only that library uses them. Pure.

#pragma once

#include <optional>

#include "metadata/diagnosis/diagnosis.h"

namespace castellan::diagnosis {

// A broker appends no records to such a directory.
bool is_full(const Directory& directory);
bool is_filling(const Directory& directory);

Explanation explain_lost_quorum();
Explanation explain_space(NodeId broker, const Directory& directory);
Explanation explain_offline_directory(NodeId broker, const Directory& directory);

// None for a running broker.
std::optional<Explanation> broker_fault(const Cluster& cluster, NodeId id);
// Why a running broker cannot append to its replica. None if nothing is known to prevent that.
std::optional<Explanation> storage_fault(const Cluster& cluster, const Replica& replica);
// For a replica of a partition that has no leader.
Explanation why_not_leader(const Cluster& cluster, const Partition& partition, const Replica& replica);
// For a replica outside the ISR of a partition that has a leader.
Explanation why_out_of_sync(const Cluster& cluster, const Partition& partition, const Replica& replica);

}  // namespace castellan::diagnosis
