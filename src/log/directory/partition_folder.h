// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a folder in a log directory is by its contents. Its name is not enough: users keep folders of other programs
// there too.

#pragma once

#include <string>

#include "system/io/file.h"

namespace castellan::log {

// These are the marks of a folder's state (replica/manager/directories/folder_marks.h).
inline constexpr std::string_view records_lost_mark = "castellan.records-lost";
inline constexpr std::string_view archive_unchecked_mark = "castellan.archive-unchecked";
inline constexpr std::string_view incomplete_copy_mark = "castellan.incomplete-copy";
// The folder may have records of leader epochs that the quorum has lost, and gives out again.
inline constexpr std::string_view lost_history_mark = "castellan.lost-history";

bool has_entry(std::span<const io::DirectoryEntry> listing, std::string_view name);

// It has a partition.metadata, a leader-epoch-checkpoint or a file of a segment. One that cannot be read counts as a
// partition's, so that it is named and not passed over.
bool is_partition_folder(const io::FileSystem& files, const std::string& folder);
// The mark of a failed sync does not count, because a flush can add it during the removal of the folder. Nor does the
// mark of lost records, which is the first file of a folder that is created again.
bool is_empty_folder(const io::FileSystem& files, const std::string& folder);
// Its only segment is the first one, and empty.
Result<bool> has_never_had_records(io::FileSystem& files, const std::string& folder);
// Returns whether it has a segment that has had records, or cannot be read. Truncated records do not count.
bool may_have_had_records(io::FileSystem& files, const std::string& folder);

}  // namespace castellan::log
