// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Reads and stores the state of a replica's folder (replica/state/folder_state.h).
//
// A whole folder has no mark, so the folders of Apache Kafka open as they are. Each other state of a live folder is one
// file. A mark that outlives its state only makes an election wait longer.
//
//   TRY(const StoredFolderState stored, read_folder_state(files, folder));
//   TRY_VOID(store_folder_state(files, folder, stored.state, *next(stored.state, event)));
//
// Any thread that may use the folder. Errors are the disk's.

#pragma once

#include <span>
#include <string>

#include "replica/state/folder_state.h"
#include "system/io/file.h"

namespace castellan::store {

struct StoredFolderState {
  partition::FolderState state = partition::FolderState::whole;
  int64_t lost_end = 0;  // the former log end of an only tiered replica that has lost records
};

// Reads the state of a folder that exists. `listing` has its entries, or is empty if the caller has not listed them.
Result<StoredFolderState> read_folder_state(const io::FileSystem& files, const std::string& folder,
                                            std::span<const io::DirectoryEntry> listing = {});

// Replaces the mark of `from` by that of `to`. The caller syncs the folder. With a `lost_end` it waits for the sync.
Result<void> store_folder_state(io::FileSystem& files, const std::string& folder, partition::FolderState from,
                                partition::FolderState to, int64_t lost_end = 0);

}  // namespace castellan::store
