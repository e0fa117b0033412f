// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Finds files that have gone while the broker runs. An idle partition does not notice that by itself.
// Reactor 0. The checks only call stat, and change nothing.

#pragma once

#include <functional>
#include <set>

#include "replica/manager/directories/log_directories.h"

namespace castellan::store {

class Partition;
class ReplicaManager;

// Fails if the online directory has lost its meta.properties. After an unmount a new folder would lie on the file
// system of the mount point, and the next mount would hide it.
Result<void> check_still_mounted(const io::FileSystem& files, const LogDirectories::Directory& directory);

// Calls `done` later, with those of the online `replicas` of that directory that lack a segment file.
void find_missing_segments(Context& context, ReplicaManager& partitions, const std::string& directory,
                           const std::vector<Partition*>& replicas,
                           std::function<void(const std::set<TopicIdPartition>&)> done);

}  // namespace castellan::store
