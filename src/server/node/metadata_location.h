// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Checks that the node's metadata log is where its configuration says. A node that ignored a log in another directory
// would start an empty cluster, and take all its partitions for strays.
//
// The functions only read, and take no lock. The server and the doctor use them. Any thread.

#pragma once

#include <optional>
#include <string>

#include "common/config/server_config.h"
#include "system/io/file.h"

namespace castellan::node {

struct LocationProblem {
  std::string problem;
  std::string remedy;
};

// Finds a folder __cluster_metadata-0 in a log directory that is not the metadata directory.
std::optional<LocationProblem> find_misplaced_metadata_log(io::FileSystem& files, const config::ServerConfig& config);
// Finds out whether a controller's metadata directory is the log directory of a broker that has used ZooKeeper.
std::optional<LocationProblem> find_zookeeper_directory(const io::FileSystem& files,
                                                        const config::ServerConfig& config);

}  // namespace castellan::node
