// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Removes the end of a log from its files, for Log::truncate_to and for a recovery.
//
// The removed bytes can be kept in the folder, in the format of a segment (log/truncated_files.h).
//
// The log's thread. After an error the folder has to be opened again.

#pragma once

#include "log/log_parts.h"
#include "log/truncated_files.h"

namespace castellan::log {

struct Truncation {
  SegmentSet::Iterator segment;  // It becomes the active segment.
  uint64_t position = 0;
  int64_t offset = 0;
  Keep keep = Keep::nothing;
  WallTime now;
};

// Removes the segments behind `truncation.segment`, the last one first, so that a crash leaves no hole.
Result<void> remove_later_segments(LogParts& log, const Truncation& truncation);
// Removes that segment's bytes from `position` on, and returns the offset at which the log ends. If a copy of committed
// records finds no space, the whole segment is kept by a rename, and the log ends where that segment began.
Result<int64_t> truncate_segment(LogParts& log, const Truncation& truncation);
// Without this, a power failure could bring truncated batches back in front of a later segment, where nothing exposes
// them. So a roll waits until a flush has ended since the truncation, or calls this if it cannot wait.
Result<void> sync_truncation(LogParts& log);

}  // namespace castellan::log
