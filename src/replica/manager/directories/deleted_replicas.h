// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Looks in this node's copy of the metadata log for the records that deleted some of its replicas.
//
// The image alone is not enough. It also lacks a topic after metadata was lost, and the folder may then have the only
// copy of the records.
//
// Any thread that may wait for the disk.

#pragma once

#include <set>

#include "common/base/ids.h"
#include "common/base/topic_partition.h"
#include "system/io/file.h"

namespace castellan::store {

// Those of `candidates` whose topic was removed, or that were taken from `self` and not given back, by records below
// `end`. A replica that was taken after an unclean election is left out, because it may have the records that were
// lost. The result is empty if the log cannot be read.
std::set<TopicIdPartition> find_deleted_replicas(io::FileSystem& files, const std::string& metadata_folder, Offset end,
                                                 NodeId self, const std::set<TopicIdPartition>& candidates);

}  // namespace castellan::store
