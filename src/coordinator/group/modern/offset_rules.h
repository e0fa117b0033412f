// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Who may commit and fetch the offsets of a consumer or streams group. Both return NONE, UNKNOWN_MEMBER_ID, or for a
// wrong epoch STALE_MEMBER_EPOCH (to a classic member ILLEGAL_GENERATION). Pure.

#pragma once

#include "coordinator/group/modern/group.h"
#include "protocol/wire/messages/offset_commit_request.h"

namespace castellan::group {

// An older epoch will do for partitions that the member has had ever since (KIP-1251).
ErrorCode check_committer(const ModernGroup& group, const wire::OffsetCommitRequest& commit);

ErrorCode check_member_epoch(const ModernGroup& group, const std::string& member_id, int32_t epoch);

}  // namespace castellan::group
