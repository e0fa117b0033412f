// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A running group changes its protocol member by member (KIP-848). It is a consumer group from its first member of the
// new protocol to its last. The classic ones go on with JoinGroup, SyncGroup and Heartbeat: none of them leads, a
// member's epoch is its generation, and each step of its reconciliation looks to it like a rebalance. Pure.

#pragma once

#include "coordinator/group/classic_group.h"
#include "coordinator/group/modern/membership.h"

namespace castellan::group::consumer {

// Fills a blank consumer group with the members of `classic`. GROUP_ID_NOT_FOUND says why that cannot be.
Result<void> upgrade(Edit& edit, const ClassicGroup& classic);
// The group as a classic one, Stable, when it has only classic members and may become one.
std::optional<ClassicGroup> downgraded(const Edit& edit);

// Whether the member could join: INCONSISTENT_GROUP_PROTOCOL, GROUP_MAX_SIZE_REACHED.
Result<void> check_classic_join(const Edit& edit, const MemberHeartbeat& beat, const wire::JoinGroupRequest& request);
Result<wire::JoinGroupResponse> classic_join(Edit& edit, MemberHeartbeat beat, const wire::JoinGroupRequest& request);
// These two return REBALANCE_IN_PROGRESS to a member that is to join again.
Result<wire::SyncGroupResponse> classic_sync(const Edit& edit, const wire::SyncGroupRequest& request);
ErrorCode classic_heartbeat(Edit& edit, const wire::HeartbeatRequest& request);

}  // namespace castellan::group::consumer
