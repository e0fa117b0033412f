// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the files beside the segments tell of a log whose .log files may be gone. Read before recovery removes the
// leftovers. Any thread; errors are the disk's.

#pragma once

#include <set>
#include <string>
#include <vector>

#include "system/io/file.h"

namespace castellan::log {

// An empty file or directory: the leader epoch checkpoint could not be written, and may begin with segments that
// retention has deleted.
inline constexpr std::string_view stale_epochs_mark = "castellan.stale-epochs";

struct FolderEvidence {
  // The log has reached this offset, by the names of producer snapshots and by indexes without a segment.
  int64_t end_offset = 0;
  // Retention or a truncation may have been interrupted. A clean shutdown interrupts neither.
  bool has_deleted_files = false;
  bool has_stale_epochs = false;
  // Base offsets of indexes without a segment. Empty where a deletion or a compaction may explain them.
  std::vector<int64_t> orphans;
  // Base offsets of segments that lack an index file, except the last one.
  std::set<int64_t> unindexed;
  // Base offsets of segments that the cleaner has just written, perhaps before its checkpoint says so.
  std::set<int64_t> replaced;
};

Result<FolderEvidence> read_folder_evidence(io::FileSystem& files, const std::string& folder, bool clean_shutdown);

}  // namespace castellan::log
