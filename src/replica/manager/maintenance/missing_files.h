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

// Calls `done` later, with those of the online `replicas` of that directory that lack a segment file.
void find_missing_segments(Context& context, ReplicaManager& partitions, const std::string& directory,
                           const std::vector<Partition*>& replicas,
                           std::function<void(const std::set<TopicIdPartition>&)> done);

}  // namespace castellan::store
