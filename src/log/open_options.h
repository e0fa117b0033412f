// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the owner of a log knows of it before it is opened (Log::open). Values only.

#pragma once

#include <atomic>
#include <optional>
#include <string>
#include <vector>

#include "common/base/time.h"
#include "log/integrity/integrity.h"
#include "log/journal/replay.h"

namespace castellan::log {

struct OpenOptions {
  // The clean marker was present: nothing is scanned but the end of the last segment.
  bool clean_shutdown = false;
  // This comes from recovery-point-offset-checkpoint, and is 0 when unknown. The log below it was synced.
  int64_t recovery_point = 0;
  // This comes from log-start-offset-checkpoint, and is 0 when unknown.
  int64_t log_start_offset = 0;
  // This comes from replication-offset-checkpoint. The log start replaces -1 (unknown). It is clamped to the log's
  // range.
  int64_t high_watermark = -1;
  // Offsets below were given out, and no other replica has them: if the files end before, the log goes on here. 0:
  // nothing is known.
  int64_t known_end = 0;
  // This comes from cleaner-offset-checkpoint, and is 0 when unknown. The cleaner has synced the segments below.
  int64_t compacted_end = 0;
  WallTime now;
  // No other replica has the records: known_end is raised to the end that any file in the folder still records, and a
  // lost segment is reported but not left to a repair.
  bool only_replica = false;
  // The log had gaps that compaction has left, whatever its cleanup policy is now.
  bool was_compacted = false;
  // This process has had the log open, so no power failure has occurred since.
  bool is_reopened = false;
  // A reopened log takes over these two fields of LogParts.
  int64_t inherited_end = 0;
  bool trusts_stored_high_watermark = true;
  // The last truncation may not be synced. A scan leaves that sync to the next flush.
  bool has_unsynced_truncation = false;
  // The folder is known to have held records.
  bool had_records = false;
  // A sync has failed. The page cache may hold bytes that no later sync would write, so all behind the recovery point
  // is written again.
  bool rewrite_unsynced = false;
  // An open that fails sets this if one of its syncs has failed. On a full disk no mark in the folder may show that.
  bool* sync_failed = nullptr;
  std::vector<DamagedRange> known_damage;
  // The entries that the journal has of this log, if any. Those from `journal_end` on were truncated.
  ReadEntries journal;
  int64_t journal_end = INT64_MAX;
  bool is_journal_damaged = false;
  // Once it is set, a scan ends with OPERATION_NOT_ATTEMPTED.
  const std::atomic<bool>* cancelled = nullptr;
  // The caller may pass the folder's entries, if it has just listed them.
  std::vector<io::DirectoryEntry> listing;
};

}  // namespace castellan::log
