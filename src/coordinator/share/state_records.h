// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The records of __share_group_state, and what they add up to (doc/internals/formats/share-group-state.md). Pure.

#pragma once

#include <map>

#include "coordinator/runtime/messages.h"
#include "coordinator/share/state.h"

namespace castellan::share {

struct Snapshot {
  State state;
  int32_t epoch = 0;
  WallTime created;
  WallTime written;  // later than created: written again only so that the log can be pruned
};

// A snapshot with the updates behind it.
struct Stored : Snapshot {
  int32_t updates = 0;
  // Outlives an initialization, which puts state.leader_epoch back to 0.
  int32_t leader_epoch_highest = 0;
  // This coordinator has initialized it, and no leader has used it since. It is in no record.
  bool is_unused = false;
  // The snapshot does not lie before this offset.
  int64_t snapshot_offset = 0;
};

using StoredStates = std::map<Key, Stored>;

runtime::Record snapshot_record(const Key& key, const Snapshot& snapshot);
runtime::Record update_record(const Key& key, int32_t snapshot_epoch, const State& update);
runtime::Record tombstone_record(const Key& key);

// Applies a record, which is the only way to change what records hold. Skips unknown types. Returns CORRUPT_MESSAGE
// for what cannot be read.
Result<void> replay(const runtime::LoadedRecord& record, StoredStates& states);

}  // namespace castellan::share
