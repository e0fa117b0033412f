// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What operators do to a healthy cluster, as the plan's `operation` says. It is the last part of a run. Afterwards the
// quorum must serve, and every running node must have its metadata. What goes wrong is a violation in the report.

#pragma once

#include "sim/clients.h"
#include "sim/storm.h"

namespace castellan::sim {

void operate(World& world, Storm& storm, Clients& clients);

}  // namespace castellan::sim
