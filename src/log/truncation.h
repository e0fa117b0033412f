// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Removes the end of a log from its files, for Log::truncate_to and for a recovery.
//
// Records that may have been acknowledged are not destroyed at once. They are kept in the folder as
// OFFSET.TIME.truncated, in the format of a segment, for three days or until the disk is full.
//
// The log's thread. After an error the folder has to be opened again.

#pragma once

#include "log/log_parts.h"

namespace castellan::log {

inline constexpr std::string_view truncated_suffix = ".truncated";

struct Truncation {
  SegmentSet::Iterator segment;  // It becomes the active segment.
  uint64_t position = 0;
  int64_t offset = 0;
  std::optional<WallTime> keeps_from;  // the present time, if the removed bytes are to be kept
};

// Removes the segments behind `truncation.segment`, the last one first, so that a crash leaves no hole.
Result<void> remove_later_segments(LogParts& log, const Truncation& truncation);
// Removes that segment's bytes from `position` on.
Result<void> truncate_segment(LogParts& log, const Truncation& truncation);
// Without this, a power failure could bring truncated batches back in front of a later segment, where nothing exposes
// them. So a roll waits until a flush has ended since the truncation, or calls this if it cannot wait.
Result<void> sync_truncation(LogParts& log);

// For an open that has found such a file.
void remove_truncated_file_later(LogFolder& folder, const std::string& name);

}  // namespace castellan::log
