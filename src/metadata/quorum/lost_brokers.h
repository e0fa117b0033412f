// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What `castellan quorum recover` does about the brokers of the lost voters, which are combined nodes.
//
// The metadata still counts them as in sync. The survivor's broker would leave each ISR when it restarts, and the
// partitions would then wait for the lost brokers. So they are fenced before it starts, and leave the ELR too. One that
// returns after all registers as usual. A survivor that left an ISR only by its last shutdown becomes eligible again.

#pragma once

#include "metadata/quorum/recover.h"

namespace castellan::quorum {

struct MetadataDirectory;

// Returns batches in the plan's epoch whose offsets start at `base`, or no bytes. Reads the whole metadata; blocks.
Result<Bytes> batches_that_fence_lost_brokers(io::FileSystem& files, const MetadataDirectory& directory,
                                              const RecoveryPlan& plan, Offset base, WallTime now);

}  // namespace castellan::quorum
