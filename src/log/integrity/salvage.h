// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Gives up what is damaged in a partition's log, so that everything else can be read again: for a log that no other
// replica can repair. Each damaged range becomes an empty batch, and its bytes are kept in a file beside the segments.
//
// The caller holds the lock of the log directory. Any thread. A crash leaves each segment as it was, or salvaged.

#pragma once

#include <vector>

#include "log/integrity/lost_markers.h"
#include "log/integrity/repair.h"

namespace castellan::log {

struct SalvageReport {
  std::vector<DamagedRange> damage;
  std::vector<std::string> warnings;  // about what the open has changed, such as a torn tail that it has truncated
  std::vector<UnknownOutcome> unknown_outcomes;  // only with `apply`
};

// Opens the log as a start does, checks all of it, and reports what is damaged. With `apply` that is given up.
Result<SalvageReport> salvage(io::FileSystem& files, const std::string& folder, OpenOptions options, bool apply);

}  // namespace castellan::log
