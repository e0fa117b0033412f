// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The leaders and ISRs of partitions, given the brokers that are active. broker_changes.h chooses the partitions.

#pragma once

#include <memory>
#include <set>
#include <span>

#include "metadata/controller/partition_change.h"

namespace castellan::controller {

struct BrokerGoing {
  NodeId removed = no_node;           // leaves ISRs, leads nothing
  NodeId added = no_node;             // counts as active although it is still marked fenced
  NodeId unclean_shutdown = no_node;  // leaves ISRs and ELRs: its disk may lack what it had acknowledged
  // Set if that broker has synced its previous run. Its replicas of all other topics then stay eligible.
  std::shared_ptr<const std::set<TopicId>> unsynced_topics;
};

// The rules for changing one partition, as things stand.
PartitionRules rules_for(const Context& context, const image::Topic& topic, const PartitionState& partition);

// Where a new replica on `broker` goes: its only directory, or for the broker to say.
DirectoryId default_directory(const Context& context, NodeId broker);

// PartitionChangeRecords for these partitions.
void append_leader_and_isr_changes(const Context& context, std::span<const PartitionKey> partitions, const BrokerGoing& going, MetadataRecords& records);

}  // namespace castellan::controller
