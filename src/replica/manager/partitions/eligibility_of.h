// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Gives replica/state/eligibility.h its view of the image. The result borrows from `metadata`.

#pragma once

#include "metadata/image/partition.h"
#include "replica/state/eligibility.h"

namespace castellan::store {

inline partition::Eligibility eligibility_of(NodeId self, const image::Partition& metadata) {
  return {.self = self,
          .leader = metadata.leader(),
          .replicas = metadata.replicas().size(),
          .isr = metadata.isr(),
          .elr = metadata.elr(),
          .last_known_elr = metadata.last_known_elr(),
          .is_recovering = metadata.recovery() == image::LeaderRecoveryState::RECOVERING,
          .is_unassigned = metadata.directory_of(self) == directory_unassigned};
}

}  // namespace castellan::store
