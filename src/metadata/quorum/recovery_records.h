// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The metadata records that `castellan quorum recover` appends. No log proves that it has the latest changes, so:
//
//  - Producer ids continue far above those of the log.
//  - Each replicated partition loses its leader, ISR, ELR and last leader. The controller then waits for all replicas,
//    and compares their logs. Its leader epochs continue far above, so that a truncation finds records of lost ones.
//
// If the other voters are lost, their brokers are too. They are fenced before the survivor starts, and leave the ELR.
// A partition that has no replica beyond them and the survivor keeps its state, because no other log is left to
// compare. A survivor that left such an ISR only by its last shutdown becomes eligible again.

#pragma once

#include "metadata/quorum/recover.h"

namespace castellan::quorum {

struct MetadataDirectory;

// Returns batches in the plan's epoch whose offsets start at `base`. Reads the whole metadata; blocks.
Result<Bytes> make_recovery_batches(io::FileSystem& files, const MetadataDirectory& directory, const RecoveryPlan& plan,
                                    Offset base, WallTime now);

}  // namespace castellan::quorum
