// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// An operator copies the volumes of a running cluster seconds apart, and later restores all of them.
//
// A node that has no change beyond the new leader's log must join by itself. Any other node must keep its changes, and
// join after `castellan quorum drop-metadata`. The world's checkers know one history, so they end with the restore.

#pragma once

#include "sim/clients.h"

namespace castellan::sim {

// `is_file_by_file`: castellan.acknowledged is copied later than the log. Otherwise each copy is atomic.
void back_up_and_restore(World& world, Clients& clients, bool is_file_by_file);

}  // namespace castellan::sim
