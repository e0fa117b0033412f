// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Segments that a compaction has merged into an earlier one, and that are in the folder all the same. A second pass of
// rsync without --delete leaves them. They would hide the records of the merged segment.
//
// Used by Log::open, between the survey and the plan. Errors are the disk's.

#pragma once

#include "log/log_parts.h"
#include "log/recovery/plan.h"

namespace castellan::log {

// Takes them out of the log and of `findings`, and keeps them as .truncated files.
Result<void> set_superseded_segments_aside(LogParts& log, const OpenOptions& options, Findings& findings);

}  // namespace castellan::log
