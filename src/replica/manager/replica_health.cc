// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/replica_health.h"

#include <algorithm>

#include "common/base/planted_fault.h"

namespace castellan::store {

namespace {

// A replica that cannot be repaired for the moment is worth more in the ISR than outside.
constexpr int max_repairs_postponed = 3;

}  // namespace

const log::DamagedRange* ReplicaHealth::repairable_from(NodeId source,
                                                        std::span<const log::DamagedRange> damage) const {
  const auto tried = repair_tried.find(source);
  const auto found = std::ranges::find_if(damage, [&](const log::DamagedRange& range) {
    return tried == repair_tried.end() || range.end_offset > tried->second.below;
  });
  return found == damage.end() ? nullptr : &*found;
}

bool should_resign(const ReplicaHealth& health, std::span<const log::DamagedRange> damage, const ReplicaSet& set) {
  if (set.replicas < 2) return false;
  if (health.incomplete) return true;  // as a leader it would make the others truncate
  if (set.leader == no_node) return false;
  if (planted(Fault::damaged_replica_leads)) damage = {};
  if (set.leader != set.self) {
    return health.cannot_write ||
           (health.repairs_postponed < max_repairs_postponed && health.repairable_from(set.leader, damage));
  }
  // The other members of the ISR may be resigning at this moment, and the controller would then elect a replica that
  // lacks records.
  if (set.unclean_election && set.isr.size() < set.replicas) return false;
  return std::ranges::any_of(set.isr, [&](NodeId other) {
    return other != set.self && (health.cannot_write || health.repairable_from(other, damage));
  });
}

}  // namespace castellan::store
