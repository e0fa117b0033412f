// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Finds the remote segment behind which a follower restarts its log, and downloads that segment's leader epochs and
// producer snapshot.
//
// The follower has no history to compare. So it asks its leader where the last epoch of each candidate ends. A segment
// whose last offset has the leader's epoch belongs to the leader's log, with all that precedes it.
//
// The restart discards the follower's local records. Those without a verified copy are kept in .truncated files first.
//
// Reactor 0. Nothing is repeated here: after any error the follower fetches again.

#pragma once

#include "broker/tier/services.h"
#include "coordinator/service/peers.h"

namespace castellan::tier {

void find_remote_prefix(Services& services, coordinator::Peers& peers, const Partition& follower,
                        int64_t leader_log_start, io::Done<log::RemotePrefix> done);

}  // namespace castellan::tier
