// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What an edit has changed in a consumer, share or streams group, in words for the log. Pure.

#pragma once

#include "coordinator/group/modern/group.h"

namespace castellan::group {

// Null: it is not a member. Empty if the change is routine, such as a step of its reconciliation. `removal` says why a
// member was removed.
std::string describe_member_change(const std::string& id, const Member* before, const Member* after,
                                   const std::string& removal);

// Why the group has a new epoch. `member_changes` come from describe_member_change.
std::string rebalance_reason(const ModernGroup& before, const ModernGroup& after,
                             const std::vector<std::string>& member_changes);

}  // namespace castellan::group
