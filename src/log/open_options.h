// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the owner of a log knows of it before it is opened (Log::open). Values only.

#pragma once

#include <atomic>
#include <optional>
#include <string>
#include <vector>

#include "common/base/time.h"

namespace castellan::log {

// Offsets that cannot be read any more, and where the bad bytes lie.
struct DamagedRange {
  int64_t first_offset = 0;
  int64_t end_offset = 0;
  std::string file;
  uint64_t position = 0;
  uint64_t length = 0;
  std::string reason;

  // No bytes are wrong: the segment ends before the next one begins. Readers pass over it.
  bool is_gap() const { return length == 0; }
  std::string text() const;
};

// Where two segments meet that were not synced when the last process ended. After a power loss the first one may lack
// its end, or have records again that were truncated. Compaction and a change of leader look the same.
struct SegmentBoundary {
  int64_t end_offset = 0;  // of the first segment's batches
  int64_t next_base = 0;
  // Set for a gap before the log's last batch, which is then at next_base.
  std::optional<uint32_t> last_batch_crc;
};

struct OpenOptions {
  // The clean marker was present: nothing is scanned but the end of the last segment.
  bool clean_shutdown = false;
  // Of recovery-point-offset-checkpoint; 0 when unknown. What lies below was synced.
  int64_t recovery_point = 0;
  // Of log-start-offset-checkpoint; 0 when unknown.
  int64_t log_start_offset = 0;
  // Of replication-offset-checkpoint; -1 when unknown (then the log start). Clipped to the log's range.
  int64_t high_watermark = -1;
  // Offsets below were given out, and no other replica has them: if the files end before, the log goes on here. 0:
  // nothing is known.
  int64_t known_end = 0;
  // Of cleaner-offset-checkpoint; 0 when unknown. The cleaner has synced the segments below.
  int64_t compacted_end = 0;
  WallTime now;
  // No other replica has the records: known_end is raised to the end that any file in the folder still tells.
  bool only_replica = false;
  // Other replicas may have what is missing between two segments, so that counts as damage unless the log is compacted.
  bool repairs_gaps = false;
  // This process has had the log open, so no power loss has occurred between its segments.
  bool is_reopened = false;
  // The folder is known to have held records.
  bool had_records = false;
  // A sync has failed. The page cache may hold bytes that no later sync would write, so all behind the recovery point
  // is written again.
  bool rewrite_unsynced = false;
  std::vector<DamagedRange> known_damage;
  // Once it is set, a scan ends with OPERATION_NOT_ATTEMPTED.
  const std::atomic<bool>* cancelled = nullptr;
};

}  // namespace castellan::log
