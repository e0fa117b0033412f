// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The parts of one open log. A recovery fills them, Log appends, reads, rolls, truncates and flushes with them, and the
// cleaner swaps segments in.
//
// Invariants, once the log is open:
//   segments.start_offset() <= high_watermark <= segments.end_offset()
//   recovery_point <= segments.end_offset()
//   a partition's manifest has an entry in memory for each sealed segment, except during a swap
//
// Owner: Log, on its thread.

#pragma once

#include "log/config.h"
#include "log/epoch_file.h"
#include "log/integrity/integrity.h"
#include "log/producers/producer_snapshots.h"
#include "log/recovery/scan_start.h"

namespace castellan::log {

struct LogParts {
  LogParts(io::FileSystem& files, std::string directory, const LogConfig& log_config)
      : config(log_config), folder(files, std::move(directory), config.is_partition) {}
  LogParts(const LogParts&) = delete;

  Result<void> usable() const { return failed ? unexpected(*failed) : Result<void>{}; }
  // For steps that cannot be undone: an error of theirs sets `failed`.
  Result<void> or_fail(Result<void> steps) {
    if (!steps && !failed) failed = steps.error();
    return steps;
  }
  int64_t log_start_offset() const { return std::min(remote_start, segments.start_offset()); }
  // Retention does not wait for an open transaction.
  int64_t last_stable_offset() const {
    return std::min(high_watermark,
                    std::max(log_start_offset(), producers.first_unstable_offset().value_or(INT64_MAX)));
  }

  LogConfig config;
  LogFolder folder;
  SegmentSet segments{folder};
  Manifest manifest{folder};
  Integrity integrity{folder, segments, manifest};
  EpochFile epochs{folder};
  ProducerStates producers;
  ProducerSnapshots snapshots{folder};
  ScanStart scan_start{folder};
  int64_t remote_start = INT64_MAX;  // It is the log start if that lies below the segments (log/local_tier.h).
  int64_t high_watermark = 0;
  int64_t recovery_point = 0;  // All offsets below are synced.
  // An earlier process wrote the offsets below. Its high watermark may have been higher than its checkpoint.
  int64_t inherited_end = 0;
  bool trusts_stored_high_watermark = true;
  std::optional<Error> failed;
  bool is_unchanged_since_clean_stop = false;  // All that a close writes is on disk already.
  // See sync_truncation in log/truncation.h. The metadata log's owner flushes before it appends, and never sets it.
  bool has_unsynced_truncation = false;
  // The manifest's file lacks a gap between two segments, so a recovery would truncate there. Until a flush has
  // stored the manifest, each append needs a flush.
  bool has_unrecorded_gap = false;
};

}  // namespace castellan::log
