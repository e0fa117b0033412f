// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a replica does when its oldest segments are missing, and an operator may have removed them to free space
// (log/integrity/lost_prefix.h).
//
// Any reactor, with the partition locked.

#pragma once

#include "log/integrity/lost_prefix.h"
#include "replica/manager/partitions/partition.h"

namespace castellan::store {

class ReplicaManager;

// Returns the lost prefix of an online partition, if DeleteRecords can delete it.
std::optional<log::LostPrefix> find_deletable_prefix(const Partition& partition);

// Logs what follows from such a prefix, and the command that deletes it.
void warn_of_deletable_prefix(const Partition& partition);

// Returns whether such a prefix is the only damage, and copies of all such prefixes in its log directory would leave
// less than 10 % and less than 10 GiB free, where the doctor warns of a full disk. Reactor 0.
bool prefixes_would_fill_disk(const io::FileSystem& files, ReplicaManager& partitions, const Partition& partition);

}  // namespace castellan::store
