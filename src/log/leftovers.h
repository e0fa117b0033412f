// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The first step of opening a log: what a crash left half-done is finished or taken back, so that the folder holds segments and
// their indexes and nothing else. .deleted files other than the manifest and .cleaned files go, and .swap files that a compaction had not finished preparing; any other
// .swap takes the place of the segments that it covers.

#pragma once

#include <string>

#include "system/io/file.h"

namespace castellan::log {

// Returns what the folder holds afterwards. It lists the folder unless `entries` has its listing.
Result<std::vector<io::DirectoryEntry>> remove_leftovers(io::FileSystem& files, const std::string& directory, std::vector<io::DirectoryEntry> entries);

}  // namespace castellan::log
