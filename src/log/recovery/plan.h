// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The decisions of a recovery (doc/internals/formats/log-directory.md). Pure: they read no file.
//
//   survey(folder) -> Findings      decide(Findings) -> Plan      Recovery applies the Plan
//
// The scan of the unsynced segments reads each byte once, so it asks for a Verdict on each Flaw as it meets it.

#pragma once

#include <map>
#include <set>

#include "log/config.h"
#include "log/integrity/manifest.h"
#include "log/open_options.h"

namespace castellan::log {

// All keys are base offsets.
struct Findings {
  std::map<int64_t, uint64_t> segments;  // their sizes
  std::optional<ManifestContent> manifest;
  int manifest_files = 0;              // Only a copy over another copy leaves more than one.
  std::map<int64_t, int> index_files;  // a complete segment has two
  std::map<int64_t, std::optional<uint32_t>> transaction_indexes;  // their checksums, or nothing for an invalid file
  // The log has reached this offset, by the names of producer snapshots and by an index without a segment.
  int64_t witnessed_end = 0;
  std::optional<int64_t> first_snapshot;
  bool has_failed_sync = false;
  bool has_scan_start = false;
  std::vector<std::string> moved_entries;  // the names of files that a replay reads, the oldest first
  std::set<int64_t> rescans;  // A repair marks its segment. Local retention marks the last offset that it deletes.

  // Storage format 3 kept what it knew of damage in empty files.
  std::vector<std::string> old_marks;  // their names
  bool has_stale_epochs = false;
  std::set<int64_t> marked_damaged;
  std::set<int64_t> marked_gaps;  // Offsets before these segments are lost, not compacted.
};

// Which written bytes have survived the end of the log's last use.
enum class Survived : uint8_t {
  everything,    // A clean shutdown, or this process had the log open.
  every_append,  // The metadata log keeps a hole as damage. Its owner knows what it has acknowledged, and decides.
  synced_bytes,  // The power may have failed.
};

struct Plan {
  Survived survived = Survived::synced_bytes;
  bool has_manifest = false;
  // Without a manifest, a gap above the recovery point stays if no replica could fill it.
  bool keeps_gaps = false;
  int64_t recovery_point = 0;
  int64_t synced_end = 0;  // The cleaner's checkpoint may prove more than the recovery point does.
  // The segments from the one that holds this offset on are read whole. Without it only the log's tail is read.
  std::optional<int64_t> scan_from;
  // Nothing in the active segment is in doubt but its unsynced end (log/recovery/scan_start.h).
  bool may_use_scan_start = false;
  // The transaction indexes from this segment on are wrong, and are rebuilt by the scan.
  std::optional<int64_t> rebuild_from;
  // The clean shutdown was recorded before the last segments were written, as after a copy of an old backup.
  bool contradicts_clean_shutdown = false;
  // From this segment on, the manifest has no entries, and no gap between segments is the cleaner's.
  std::optional<int64_t> contiguous_from;
  bool rewrites_unsynced = false;
  std::vector<SealedSegment> lost;  // The manifest has them, and the folder has only later segments.
  std::set<int64_t> suspects;       // These segments were damaged, and are read whole.
};

bool may_be_compacted(const OpenOptions& options, const LogConfig& config);
Plan decide(const Findings& findings, const OpenOptions& options, const LogConfig& config);

// The base offset of the new segment of a folder that has none.
int64_t restart_offset(const Findings& findings, const OpenOptions& options, const LogConfig& config);
// The folder of an only replica is empty or an old copy, so a gap up to OpenOptions::known_end could hide remote
// records. `witnessed_end` is the highest offset that any of its files records.
bool may_be_behind_remote_tier(const Findings& findings, const OpenOptions& options, const LogConfig& config,
                               int64_t witnessed_end);

struct Flaw {
  enum class Kind : uint8_t { invalid_bytes, missing_offsets };

  Kind kind = Kind::invalid_bytes;
  // For invalid bytes, this is the offset that they should begin with. For missing offsets, it is the last one.
  int64_t offset = 0;
  bool batch_follows = false;  // a valid one, in the same segment
  bool segment_follows = false;
};

enum class Verdict : uint8_t {
  keep,      // The scan passes over it. The manifest decides whether it is a loss.
  damage,    // The bytes stay, and a repair replaces them.
  truncate,  // The log ends before it.
};

Verdict decide(const Flaw& flaw, const Plan& plan);

}  // namespace castellan::log
