// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Whether a follower may copy past offsets that its leader has lost (doc/operations/recovery.md). A follower that has
// done so does not know of the loss, and later seems to confirm that those offsets never had records. So it waits
// while another replica may still have them. So does a consumer, which would never come back to those offsets.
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

// The same for a consumer of broker `self`. The error is REPLICA_NOT_AVAILABLE, which is no error of the disk.
Result<void> check_gap_consuming(const Partition& partition, const image::Cluster& cluster, NodeId self, int64_t offset,
                                 const log::FetchData& data, bool read_committed);

// The end of the gap that contains this offset, if there is one.
std::optional<int64_t> end_of_gap_at(const Partition& partition, int64_t offset);

}  // namespace castellan::store
