// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// ConsumerGroupHeartbeat (KIP-848) of a member that joins or stays. Pure.

#pragma once

#include "coordinator/group/modern/membership.h"
#include "protocol/wire/messages/consumer_group_heartbeat_request.h"
#include "protocol/wire/messages/consumer_group_heartbeat_response.h"

namespace castellan::group::consumer {

// What needs no group: INVALID_REQUEST, UNSUPPORTED_ASSIGNOR.
Result<void> check(const wire::ConsumerGroupHeartbeatRequest& request, const Configuration& configuration);

// The errors of admit and reconcile; INVALID_REGULAR_EXPRESSION.
Result<wire::ConsumerGroupHeartbeatResponse> heartbeat(Edit& edit, MemberHeartbeat beat,
                                                       const wire::ConsumerGroupHeartbeatRequest& request);

// Gives an admitted member of either protocol its new profile, and all that follows from it.
Result<void> advance(Edit& edit, const MemberHeartbeat& beat, const MemberMetadata& before,
                     const MemberMetadata& profile);
void assign_when_due(Edit& edit);

// The one that most members ask for, else the first that is configured.
const std::string& assignor_of(const ModernGroup& group, const Configuration& configuration);

}  // namespace castellan::group::consumer
