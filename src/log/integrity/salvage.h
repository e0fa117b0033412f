// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Gives up what is damaged in a partition's log, so that everything else can be read again: for a log that no other
// replica can repair. Each damaged range becomes an empty batch or the transaction markers that it must have had, and
// its bytes are kept in a file beside the segments.
//
// The caller holds the lock of the log directory. Any thread. A crash leaves each segment as it was, or salvaged.

#pragma once

#include "log/integrity/repair.h"

namespace castellan::log {

// A transaction whose marker may be lost.
struct UnknownOutcome {
  int64_t producer_id = -1;
  int64_t offset = -1;  // of its last record before the damage
  std::string_view consequence;

  std::string text() const;
};

struct SalvageReport {
  std::vector<DamagedRange> damage;
  std::vector<std::string> warnings;  // about what the open has changed, such as a torn tail that it has truncated
  std::vector<UnknownOutcome> unknown_outcomes;  // only with `apply`
};

// Opens the log as a start does, checks all of it, and reports what is damaged. With `apply` that is given up.
Result<SalvageReport> salvage(io::FileSystem& files, const std::string& folder, OpenOptions options, bool apply);

}  // namespace castellan::log
