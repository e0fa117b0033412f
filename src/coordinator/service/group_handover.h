// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Gives the offsets of a stray group (coordinator/group/strays.h) to its coordinator on another broker, of either kind,
// as a tool would: OffsetFetch, then OffsetCommit for the partitions that have none there. One loop.

#pragma once

#include <functional>

#include "coordinator/group/strays.h"

namespace castellan::coordinator {

class Peers;

// One attempt. `done` is called once, later: with NONE when each of the move's partitions has an offset there.
void hand_over(Peers& peers, const group::Move& move, const std::function<void(ErrorCode)>& done);

}  // namespace castellan::coordinator
