// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Works out the PartitionChangeRecord that takes a partition to a target: an ISR, a replica list, a reassignment; who
// leads then, and who is eligible to lead (KIP-966). Every change of a partition by the controller goes through here, so
// that the rules hold in one place:
//
//  - a reassignment that can be completed is completed, whatever the reason for the change;
//  - a leader is acceptable (alive, its directory online) and in the ISR; or, with an empty ISR, in the ELR; or it has
//    won a comparison of the logs (unclean_recovery.h);
//  - below min.insync.replicas, who leaves the ISR stays eligible (ELR) until a clean ISR is back;
//  - a member of the ELR that has crashed in a synced run stays in it. The ELR is then marked as unverified, and the
//    running logs are compared before an election from it;
//  - without ELR the last member of the ISR stays in it, and the partition has no leader until it comes back. If it
//    comes back after a crash, the partition is marked as recovering, and the logs are compared.
//
//   PartitionTarget target(partition);
//   target.isr = {...};
//   auto record = change_partition(key, partition, target, rules);    // nothing when nothing would change

#pragma once

#include <functional>
#include <optional>

#include "metadata/controller/context.h"
#include "metadata/image/metadata_record.h"
#include "metadata/image/partition.h"

namespace castellan::controller {

using image::PartitionKey;
using image::PartitionState;
using NodeIds = std::vector<NodeId>;

enum class Election {
  PREFERRED,  // the first replica if it can, else as ONLINE
  ONLINE,     // the current leader if it still can, else the first replica that can
};

struct PartitionTarget {
  explicit PartitionTarget(const PartitionState& now)
      : isr(now.isr), replicas(now.replicas), removing(now.removing), adding(now.adding), recovery(now.recovery) {}

  NodeIds isr;
  NodeIds replicas;
  NodeIds removing;
  NodeIds adding;
  std::map<NodeId, DirectoryId> directories;  // that change; a new replica without one gets rules.default_directory
  image::LeaderRecoveryState recovery;
  NodeIds unclean_shutdown;                   // no longer eligible: what they had may be lost
  NodeId crashed_in_synced_run = no_node;     // stays eligible, and makes the ELR unverified
  Election election = Election::ONLINE;
  NodeId recovered_leader = no_node;          // leads if no member of the ISR or ELR can
  bool is_recovery_clean = false;             // its log covers that of a member of the ELR
  bool forgets_last_leader = false;
};

struct PartitionRules {
  std::function<bool(NodeId)> acceptable_leader;
  std::function<DirectoryId(NodeId)> default_directory;
  image::MetadataVersion version;
  int32_t min_isr = 1;
  bool elr_enabled = false;
  std::function<bool(NodeId)> acceptable_broker;  // as acceptable_leader, whatever the replica's directory
  // Whether that broker registered image::default_copies_feature. Null if an operator has chosen min_isr.
  std::function<bool(NodeId)> needs_default_copies;

  // Returns the minimum that each possible leader applies. An ELR is complete only if no leader commits with fewer.
  int32_t min_isr_of(const NodeIds& replicas, const NodeIds& adding) const;
};

// The partition has no leader, and each replica may lack committed records.
bool has_no_complete_replica(const PartitionState& partition);
// Returns whether a member of the ELR may have crashed since it left the ISR. It is complete unless its disk has lied.
// Without a leader, the state RECOVERING records that. A leader would end that state, so it is listed in LastKnownElr
// instead. Other controllers read both as true statements.
bool has_unverified_elr(const PartitionState& partition);

std::optional<MetadataRecord> change_partition(const PartitionKey& key, const PartitionState& now, PartitionTarget target, const PartitionRules& rules);

// What a reassignment to `target` begins with: the new replicas come first, the old ones stay until these are in sync.
struct Reassignment {
  NodeIds replicas;
  NodeIds removing;
  NodeIds adding;
};
Reassignment reassignment_to(const PartitionState& now, const NodeIds& target);

}  // namespace castellan::controller
