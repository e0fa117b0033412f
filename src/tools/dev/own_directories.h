// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Keeps `castellan dev` out of other folders. A server.properties has absolute paths, so after its folder was copied
// or moved it names the former one. These functions write nothing. They block. Thread: any one.

#pragma once

#include <string>
#include <vector>

#include "tools/dev/local_cluster.h"

namespace castellan::cli::dev {

// If the data folder was copied or moved, changes the paths in the nodes' settings and sets their `former_folder`.
// It fails for a copy that would share its tiered storage with the original.
Result<void> follow_moved_folder(const std::string& folder, std::vector<LocalNode>& nodes, const io::FileSystem& files);

// Needs the node's `config`. It fails if a directory outside the node's folder would be formatted, or would be used in
// place of the folder's own data.
Result<void> check_own_directories(const LocalNode& node, const io::FileSystem& files);

// Whether one of the node's directories has a meta.properties file.
bool is_formatted(const LocalNode& node, const io::FileSystem& files);

}  // namespace castellan::cli::dev
