// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/directories/old_marks.h"

#include "log/directory/partition_folder.h"
#include "log/segment.h"
#include "replica/manager/directories/folder_marks.h"

namespace castellan::store {

using partition::FolderState;

namespace {

constexpr std::string_view maybe_committed_suffix = ".maybe-committed";

}  // namespace

bool has_lost_history(const io::FileSystem& files, const std::string& folder) {
  return files.exists(io::join(folder, log::lost_history_mark));
}

Result<void> end_lost_history(io::FileSystem& files, const std::string& folder) {
  return files.remove(io::join(folder, log::lost_history_mark));
}

Result<bool> convert_old_marks(io::FileSystem& files, const std::string& folder,
                               std::span<const io::DirectoryEntry> listing, int64_t stored_high_watermark) {
  const std::string new_mark = io::join(folder, log::records_lost_mark);
  bool has_any = log::has_entry(listing, log::lost_history_mark);
  if (has_any) TRY_VOID(store_folder_state(files, folder, FolderState::whole, FolderState::records_lost));
  for (const io::DirectoryEntry& entry : listing) {
    if (!entry.name.ends_with(maybe_committed_suffix)) continue;
    has_any = true;
    const bool counts = log::parse_segment_file_name(entry.name).value_or(0) > stored_high_watermark;
    const std::string old_mark = io::join(folder, entry.name);
    // A rename is atomic, and a full disk needs no inode for it.
    TRY_VOID(counts && !files.exists(new_mark) ? files.rename(old_mark, new_mark) : files.remove(old_mark));
  }
  return has_any;
}

}  // namespace castellan::store
