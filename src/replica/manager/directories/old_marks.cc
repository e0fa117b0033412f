// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/directories/old_marks.h"

#include "log/directory/partition_folder.h"
#include "log/segment.h"

namespace castellan::store {

namespace {

constexpr std::string_view maybe_committed_suffix = ".maybe-committed";

}  // namespace

bool has_lost_history(std::span<const io::DirectoryEntry> listing) {
  return log::has_entry(listing, log::lost_history_mark);
}

Result<bool> convert_old_marks(io::FileSystem& files, const std::string& folder,
                               std::span<const io::DirectoryEntry> listing, int64_t stored_high_watermark) {
  bool has_any = false;
  const std::string new_mark = io::join(folder, log::records_lost_mark);
  for (const io::DirectoryEntry& entry : listing) {
    const bool is_history = entry.name == log::lost_history_mark;
    if (!is_history && !entry.name.ends_with(maybe_committed_suffix)) continue;
    has_any = true;
    const bool counts = is_history || log::parse_segment_file_name(entry.name).value_or(0) > stored_high_watermark;
    const std::string old_mark = io::join(folder, entry.name);
    // A rename is atomic, and a full disk needs no inode for it.
    TRY_VOID(counts && !files.exists(new_mark) ? files.rename(old_mark, new_mark) : files.remove(old_mark));
  }
  // A lost history that a power failure brought back would make a stray of a good replica.
  if (has_any) TRY_VOID(files.sync_directory(folder));
  return has_any;
}

}  // namespace castellan::store
