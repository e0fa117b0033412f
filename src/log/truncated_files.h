// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The files in which a log keeps what it has truncated (doc/internals/formats/log-directory.md).
//
//   OFFSET.TIME.truncated             Keep::for_some_days
//   OFFSET.committed.TIME.truncated   Keep::until_removed. Earlier releases find no time in this name, and leave it.
//
// OFFSET is the first offset that was given up. A segment that was renamed whole may begin before it.
//
// The log's thread. Errors are the disk's.

#pragma once

#include "log/log_folder.h"

namespace castellan::log {

class Segment;

inline constexpr std::string_view truncated_suffix = ".truncated";

enum class Keep : uint8_t {
  nothing,
  for_some_days,  // The records are not known to be committed. A full disk keeps nothing.
  until_removed,  // The records were committed. Only an operator removes them.
};

bool has_committed_records(std::string_view file_name);
// For an open that has found such a file, and for each new one.
void note_truncated_file(LogFolder& folder, const std::string& name);

// These two keep the records from `offset` on. They fail only for Keep::until_removed, and then change nothing.
// After the rename the caller removes the segment, or calls Segment::start_new_file.
Result<void> keep_by_rename(LogFolder& folder, Segment& segment, int64_t offset, Keep keep, WallTime now);
Result<void> keep_by_copy(LogFolder& folder, Segment& segment, uint64_t position, int64_t offset, Keep keep,
                          WallTime now);
// Keeps batches that have never been in this log, if there are any. It fails only for Keep::until_removed.
Result<void> keep_batches(LogFolder& folder, BytesView batches, Keep keep, WallTime now);

}  // namespace castellan::log
