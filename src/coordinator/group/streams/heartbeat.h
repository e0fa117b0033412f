// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// StreamsGroupHeartbeat (KIP-1071) of a member that joins or stays. Pure.

#pragma once

#include "coordinator/group/messages.h"
#include "coordinator/group/modern/membership.h"

namespace castellan::group::streams {

// What needs no group: INVALID_REQUEST, STREAMS_INVALID_TOPOLOGY. The names of topics are the caller's to check.
Result<void> check(const wire::StreamsGroupHeartbeatRequest& request);

// The errors of admit, configure and reconcile; INVALID_REQUEST for another topology, or tasks that it has not.
Result<StreamsAnswer> heartbeat(Edit& edit, MemberHeartbeat beat, const wire::StreamsGroupHeartbeatRequest& request,
                                int16_t version);

}  // namespace castellan::group::streams
