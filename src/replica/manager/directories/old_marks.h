// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Converts the two marks of storage format 5 that no state of a folder has (doc/internals/formats/log-directory.md).
//
//   castellan.lost-history   The folder may have records of leader epochs that the quorum has given out again.
//   OFFSET.maybe-committed   The records below OFFSET may be committed, whatever the stored high watermark is.
//
// Any thread that may use the folder. Errors are the disk's. After an error or a crash, a second call completes the
// work.

#pragma once

#include <span>
#include <string>

#include "system/io/file.h"

namespace castellan::store {

// Returns whether the folder must not follow a leader, because no truncation would find the records that differ.
bool has_lost_history(const io::FileSystem& files, const std::string& folder);
// Removes that mark from a folder whose replica is elected.
Result<void> end_lost_history(io::FileSystem& files, const std::string& folder);

// Gives the folder the state records_lost if an old mark still has a meaning. A lost history keeps its mark until the
// next election. Returns whether the folder had any old mark.
Result<bool> convert_old_marks(io::FileSystem& files, const std::string& folder,
                               std::span<const io::DirectoryEntry> listing, int64_t stored_high_watermark);

}  // namespace castellan::store
