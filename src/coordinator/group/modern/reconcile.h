// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Brings a member one step nearer to its target, so that nothing active is ever with two members (share groups aside),
// and no task twice in one process.
//
//   STABLE --has too much--> UNREVOKED --says that it has let go--> UNRELEASED --the others have let go--> STABLE
//
// It gets the target's epoch when it has nothing left to give up. Pure.

#pragma once

#include "coordinator/group/modern/membership.h"

namespace castellan::group {

// Writes the member's progress when there is any. With `resubscribed` it loses at once what it no longer asks for.
// FENCED_MEMBER_EPOCH for a member in an unknown state that owns something.
Result<void> reconcile(Edit& edit, const MemberHeartbeat& beat, bool resubscribed);

// Whether a part of the member's target is with another member.
bool waits_for_others(const ModernGroup& group, const std::string& member_id);

}  // namespace castellan::group
