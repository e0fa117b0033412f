// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Which bytes of a sealed local segment are uploaded, and what the catalog says about them.
//
// Reactor 0. The functions read the segment's indexes, so call them through store::look_up_without_waiting.

#pragma once

#include "broker/tier/services.h"

namespace castellan::tier {

// Whether remote.copy.lag.* allows the upload.
Result<bool> has_lagged_enough(Partition& partition, log::SegmentSet::Iterator at, WallTime now);

// Fills in the offsets, epochs and sizes of `remote`. The upload leaves out the batches below `from` if it can.
// INVALID_RECORD means that the local segment must be repaired first. Other errors are the disk's.
Result<objects::SegmentSource> describe_upload(Partition& partition, log::SegmentSet::Iterator at, int64_t from,
                                               catalog::RemoteSegment& remote);

}  // namespace castellan::tier
