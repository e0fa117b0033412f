// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The first step of opening a log: what a crash left half-done is finished or taken back, so that the folder holds segments and
// their indexes and nothing else. .deleted and .cleaned files go, and .swap files that a compaction had not finished preparing; any other
// .swap takes the place of the segments that it covers.

#pragma once

#include <string>
#include <vector>

#include "system/io/file.h"
#include "log/log.h"

namespace castellan::log {

Result<void> remove_leftovers(io::FileSystem& files, const std::string& directory);

// Indexes without a segment are the evidence of its loss, so the caller records that first.
// A transaction index without a segment stays: the repair of a lost segment needs it.
Result<void> remove_orphan_indexes(io::FileSystem& files, const std::string& directory, std::vector<Notice>& notices);

}  // namespace castellan::log
