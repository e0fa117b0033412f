// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The place in the active segment from which a recovery scans (doc/internals/formats/log-directory.md). Without it, a
// start after a crash reads the whole segment to rebuild its indexes and the producers' states.
//
// A flush syncs the indexes and this file now and then. The file only saves time: a recovery checks it against the
// segment and the indexes, and otherwise scans from the segment's start.
//
// Owner: LogParts, on the log's thread. Errors are the disk's.

#pragma once

#include <optional>

#include "log/config.h"
#include "log/log_folder.h"
#include "log/producers/producer_states.h"
#include "log/transaction_index.h"

namespace castellan::log {

class Segment;

inline constexpr std::string_view scan_start_name = "castellan.scan-start";

class ScanStart {
 public:
  struct Place {
    int64_t segment = -1;  // its base offset
    int64_t offset = 0;
    uint64_t position = 0;
  };
  struct Restored {
    Place place;
    std::vector<AbortedTransaction> aborted;  // those of the segment before the place
  };

  explicit ScanStart(LogFolder& folder) : folder_(folder) {}

  // Returns the offset of the stored place, or 0.
  int64_t offset() const { return stored_ ? stored_->offset : 0; }
  bool is_due(const Segment& active, const LogConfig& config) const;

  // Writes the segment's end into a temporary file, and adds that to `sync`. The caller adds the segment's indexes.
  Result<Place> stage(Segment& active, int64_t end_offset, const ProducerStates& producers, FolderSync& sync);
  // Gives that file its name, after the sync. A failure only costs time.
  void install(const Place& place);
  // Removes a place behind `end_offset`. That is on disk afterwards, because other bytes will get its position.
  Result<void> remove_behind(int64_t end_offset);
  // Removes the file, also one that an earlier process has written. The next flush syncs the folder.
  Result<void> remove();

  // Gives the segment's indexes and `producers` the state of the stored place. After a mismatch both must be rebuilt.
  Result<std::optional<Restored>> restore(Segment& active, ProducerStates& producers, WallTime now,
                                          const LogConfig& config);

 private:
  LogFolder& folder_;
  std::optional<Place> stored_;
};

}  // namespace castellan::log
