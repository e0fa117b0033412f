// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Compares two remote segments at one offset. It downloads their offset indexes, and about one block of each.
//
// The thread and the lifetime are those of the client.

#pragma once

#include "remote/objects/store_client.h"

namespace castellan::objects {

// The result is true if the batches differ. A batch that a compaction has removed or changed differs from none.
void compare_batches(StoreClient& client, const catalog::RemoteSegment& one, const catalog::RemoteSegment& other,
                     int64_t offset, const io::Done<bool>& done);

}  // namespace castellan::objects
