// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// ShareGroupHeartbeat (KIP-932) of a member that joins or stays. Members own nothing, so each gets its target at once.
// Pure.

#pragma once

#include "coordinator/group/modern/membership.h"
#include "protocol/wire/messages/share_group_heartbeat_request.h"
#include "protocol/wire/messages/share_group_heartbeat_response.h"

namespace castellan::group::share {

// What needs no group: INVALID_REQUEST.
Result<void> check(const wire::ShareGroupHeartbeatRequest& request);

// The errors of admit.
Result<wire::ShareGroupHeartbeatResponse> heartbeat(Edit& edit, MemberHeartbeat beat,
                                                    const wire::ShareGroupHeartbeatRequest& request);

}  // namespace castellan::group::share
