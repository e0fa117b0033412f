// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A directory as an io::ObjectStore. Reads and writes have threads of their own, which start on first use.
// stop() waits for the system calls that are running.

#pragma once

#include "remote/stores/folder/folder.h"

namespace castellan::stores {

// `files` outlives the store. `seed` differs between the processes that share the root.
std::unique_ptr<io::ObjectStore> make_folder_store(io::FileSystem& files, std::string root, uint64_t seed);

}  // namespace castellan::stores
