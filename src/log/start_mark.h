// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The file OFFSET.start in the folder of a tiered log says that the log starts at or above that offset. It stands in
// for log-start-offset-checkpoint while a full disk refuses that file. Without it, a restart would take the segments
// that retention has deleted meanwhile for missing remote ones. Only its name counts, so it needs no space.
//
// The log's thread. Errors are the disk's.

#pragma once

#include "log/log.h"

namespace castellan::log {

// Marks the present log start. Returns true if the folder had no mark before.
Result<bool> write_start_mark(Log& log);
// Returns the marked offset, or -1.
int64_t find_start_mark(std::span<const io::DirectoryEntry> entries);
Result<void> remove_start_mark(LogFolder& folder);

}  // namespace castellan::log
