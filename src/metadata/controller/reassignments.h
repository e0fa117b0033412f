// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Moving partitions to other brokers (AlterPartitionReassignments, ListPartitionReassignments, KIP-455). A reassignment ends by
// itself when the new replicas are in sync: metadata/controller/partition_change.h.

#pragma once

#include "metadata/controller/context.h"

namespace castellan::wire {
struct AlterPartitionReassignmentsRequest;
struct ListPartitionReassignmentsRequest;
}  // namespace castellan::wire

namespace castellan::controller {

ControllerResult alter_partition_reassignments(const Context& context, const wire::AlterPartitionReassignmentsRequest& request);
ControllerResult list_partition_reassignments(const Context& context, const wire::ListPartitionReassignmentsRequest& request);

// Reassigns a partition that exists, and keeps its replication factor.
Result<std::optional<MetadataRecord>> change_assignment(const Context& context, const image::PartitionKey& key, const std::vector<int32_t>& replicas);

}  // namespace castellan::controller
