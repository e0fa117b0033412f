// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Looks in this node's copy of the metadata log for the records that have deleted topics.
//
// The image alone is not enough. It also lacks a topic after metadata was lost, and a folder may then have the only
// copy of the records. A topic id never returns, so a RemoveTopicRecord cannot become stale.
//
// Any thread that may wait for the disk.

#pragma once

#include <set>

#include "common/base/ids.h"
#include "system/io/file.h"

namespace castellan::store {

// Returns those of `candidates` that a record below `end` has removed. Returns none if the log cannot be read.
std::set<TopicId> find_removed_topics(io::FileSystem& files, const std::string& metadata_folder, Offset end,
                                      const std::set<TopicId>& candidates);

}  // namespace castellan::store
