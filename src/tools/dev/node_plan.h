// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Decides the settings of each node of `castellan dev`, and reserves their ports. It reads the data folder and writes
// nothing. Blocks. Thread: any one.

#pragma once

#include <string>
#include <vector>

#include "tools/dev/local_cluster.h"

namespace castellan::cli::dev {

// The options' count. Without one, 3 if the folder has only a cluster, and otherwise 1.
int node_count_of(const Options& options, const std::string& folder, const io::FileSystem& files);

// Fails if an existing server.properties is invalid, or names directories that must not be used.
Result<void> check_stored_nodes(const Options& options, const std::string& folder, const io::FileSystem& files);

// Errors name the port, the file or the setting, and the remedy.
Result<std::vector<LocalNode>> plan_nodes(const Options& options, const std::string& folder, PortReservations& ports,
                                          const io::FileSystem& files);

// The three addresses in the node's controller.quorum.bootstrap.servers, in the order of the node ids.
Result<std::vector<io::Endpoint>> controllers_of(const LocalNode& node);

}  // namespace castellan::cli::dev
