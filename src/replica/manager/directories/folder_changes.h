// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Changes the state of a hosted replica's folder, in memory and on disk (replica/state/folder_state.h).
//
// The checkpoints show a loss only once, because they are lowered to the log end. Without the stored state, the next
// process would report a complete log, and the controller would stop waiting for the other replicas.
//
// Reactor 0.

#pragma once

#include "replica/manager/partitions/partition.h"

namespace castellan::store {

struct Context;

// Applies the event to a replica that has a log. An error of the disk is only logged, because the replica must serve.
void change_folder_state(Context& context, Partition& partition, FolderEvent event);
// Records a loss in the folder of `log`, which the partition has not taken yet. After an error nothing has changed.
Result<void> record_loss(Context& context, Partition& partition, const log::Log& log);
// Starts a sync of the partition's folder.
void sync_folder_later(Context& context, const Partition& partition, const std::string& folder);

}  // namespace castellan::store
