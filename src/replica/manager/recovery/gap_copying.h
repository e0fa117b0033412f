// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Whether a follower may copy past offsets that its leader has lost (doc/operations/recovery.md). A follower that has
// done so does not know of the loss, and later seems to confirm that those offsets never had records. So it waits
// while another replica may still have them.
//
// Any reactor, with the partition locked.

#pragma once

#include "metadata/image/cluster.h"
#include "replica/manager/partitions/partition.h"

namespace castellan::store {

// For a follower whose log ends at `offset`, or whose repair lacks that offset, and whose Fetch has read `data`.
// CORRUPT_MESSAGE makes the follower wait, and makes a repair leave the offset as it is.
Result<void> check_gap_copying(Partition& partition, const image::Cluster& cluster, NodeId follower, int64_t offset,
                               const log::FetchData& data, bool is_repair = false);

}  // namespace castellan::store
