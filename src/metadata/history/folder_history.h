// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Reads the changes in the folder of a metadata log, also while its node runs. It changes no file, and takes no lock.
//
// It blocks, on any one thread. Errors are the disk's. A file that the node removes meanwhile gives one too.

#pragma once

#include "metadata/history/change_finder.h"
#include "system/io/file.h"

namespace castellan::history {

// Shows the finder each batch below `end`, from the oldest snapshot on that the log continues. Returns the offset at
// which the history begins.
Result<Offset> read_folder_history(io::FileSystem& files, const std::string& folder, Offset end, ChangeFinder& finder,
                                   const std::function<bool()>& is_cancelled);

}  // namespace castellan::history
