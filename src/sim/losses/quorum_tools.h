// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The commands of `castellan quorum` on the disks of simulated nodes that are down, by the tools' own code.
// Errors are the tools'. One thread.

#pragma once

#include "sim/node.h"

namespace castellan::sim::cluster {

// Runs `compare` on the logs of `nodes`, and `recover --from` with the longest one on `voter`. Returns that log's node.
Result<Node*> recover_from_longest_log(Node& voter, const std::vector<Node*>& nodes);

// Runs `drop-metadata`. `disk` has the node's `log_dirs`, and is null for a controller.
Result<void> run_drop_metadata(Node& node, std::optional<Offset> from, io::FileSystem* disk,
                               const std::vector<std::string>& log_dirs);

}  // namespace castellan::sim::cluster
