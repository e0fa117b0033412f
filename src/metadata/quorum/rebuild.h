// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The part of `castellan quorum recover --from` that replaces a controller's metadata log by another node's.
// recover.h calls it, and then makes that controller the only voter.
//
// The caller holds the locks of the controller's directories, and of the source if a node can run on it. Blocks.

#pragma once

#include "metadata/quorum/recover.h"

namespace castellan::quorum {

// Compares the two logs, and changes nothing. Fails for another cluster's log, an empty one, and one that lacks changes
// which matter (history_comparison.h) unless the options give them up. That error lists them.
Result<Rebuild> plan_rebuild(io::FileSystem& files, const Survey& target, const Survey& source,
                             const RecoveryOptions& options);

// Moves the target's log into `copies`, and copies the source's. After a crash the node does not vote, and a second run
// completes the work.
Result<void> replace_log(io::FileSystem& files, const RecoveryPlan& plan, const std::string& copies, WallTime now);

}  // namespace castellan::quorum
