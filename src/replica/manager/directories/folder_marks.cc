// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/directories/folder_marks.h"

#include "common/base/parse_number.h"
#include "log/directory/partition_folder.h"

namespace castellan::store {

using partition::FolderState;

namespace {

// Returns an empty name for a state without a mark.
std::string_view mark_of(FolderState state) {
  switch (state) {
    case FolderState::records_lost: return log::records_lost_mark;
    case FolderState::archive_unchecked: return log::archive_unchecked_mark;
    case FolderState::incomplete_copy: return log::incomplete_copy_mark;
    default: return {};
  }
}

}  // namespace

Result<StoredFolderState> read_folder_state(const io::FileSystem& files, const std::string& folder,
                                            std::span<const io::DirectoryEntry> listing) {
  using enum FolderState;
  // A change during the last step of a move leaves two marks. The more cautious one counts.
  for (const FolderState state : {incomplete_copy, records_lost, archive_unchecked}) {
    if (!listing.empty() && !log::has_entry(listing, mark_of(state))) continue;
    const auto content = files.read_file(io::join(folder, mark_of(state)));
    if (content) return StoredFolderState{state, parse_number<int64_t>(as_text(*content)).value_or(0)};
    if (!io::is_not_found(content.error())) return unexpected(content.error());
  }
  return StoredFolderState{};
}

Result<void> store_folder_state(io::FileSystem& files, const std::string& folder, FolderState from, FolderState to,
                                int64_t lost_end) {
  const std::string old_mark = io::join(folder, mark_of(from));
  const std::string new_mark = io::join(folder, mark_of(to));
  const bool had_mark = !mark_of(from).empty();
  if (mark_of(to).empty()) return had_mark ? files.remove(old_mark) : Result<void>{};
  if (had_mark && files.exists(old_mark)) {
    // A rename needs no inode and no file descriptor.
    if (from != to) TRY_VOID(files.rename(old_mark, new_mark));
  } else {
    TRY_VOID(files.open(new_mark, io::OpenMode::create));
  }
  return lost_end > 0 ? files.replace_file(new_mark, as_bytes(std::to_string(lost_end))) : Result<void>{};
}

}  // namespace castellan::store
