// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Rebuilds a producer snapshot from the remote tier: the last readable remote snapshot at or below the offset, and a
// replay of the remote batches behind it. It uses no local file, so it also works across local damage.
//
// Reactor 0.

#pragma once

#include "broker/tier/services.h"

namespace castellan::tier {

// `done` is called later, and never after the stop. KAFKA_STORAGE_ERROR means that another attempt may succeed. Every
// other error means that the remote tier lacks a usable copy.
void rebuild_remote_snapshot(Services& services, const Partition& partition, int64_t offset, io::Done<Bytes> done);

}  // namespace castellan::tier
