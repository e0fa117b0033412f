// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The one state of a replica's folder, and the table of its changes (doc/internals/formats/log-directory.md#states).
//
//   const std::optional<FolderState> after = next(FolderState::whole, FolderEvent::loss_found);   // records_lost
//
// Pure. The broker, the tools and the leadership explorer all use this table. store::store_folder_state stores a state.

#pragma once

#include <cstdint>
#include <optional>

namespace castellan::partition {

enum class FolderState : uint8_t {
  // There is no folder, and no log directory lists one.
  absent,
  // There is no folder, but .castellan_partitions lists one.
  lost,
  // No loss is known.
  whole,
  // The log may lack records that the replica has acknowledged, and its stored high watermark may be too low.
  records_lost,
  // It leads a tiered partition in place of a last leader that may have uploaded more. No loss is known yet.
  archive_unchecked,
  // It is the copy of a move between log directories, and lacks the last records. When it takes over, it gets the
  // state of its original.
  incomplete_copy,
  // The folder is set aside. Only an operator brings it back.
  stray,
};

enum class FolderEvent : uint8_t {
  created,                // for a replica that is new to this broker
  created_again,          // for a replica that may have had records
  loss_found,             // The log ends below its recovery point, or a sync has lost records.
  elected_without_proof,  // It leads a tiered partition, and another replica may have uploaded more.
  in_sync,                // See is_in_sync in eligibility.h. The leader of a tiered partition has checked the archive.
  copy_closed,            // The copy of a move is about to get the partition's name.
  original_found,         // A start finds the copy of a move beside its original.
  original_missing,       // A start finds only the copy.
  adopted,                // An operator gives a stray its name back.
};

// Returns nothing if the event cannot occur in that state. Any folder can also be set aside, which only renames it.
std::optional<FolderState> next(FolderState state, FolderEvent event);

// Returns whether the replica has a folder that a log can use.
bool has_live_folder(FolderState state);
// Returns whether the replica may lack records that it has acknowledged.
bool may_lack_records(FolderState state);

}  // namespace castellan::partition
