// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Who is to run which tasks, and who keeps copies of their state. Members get the same number of active tasks, within
// one. A task stays where it is, else goes where its state is, else to the process with the least to do. A process has
// a task once, so there may be fewer standbys than asked for. Pure.

#pragma once

#include "coordinator/group/streams/topology.h"

namespace castellan::group::streams {

// One target for each member, in the group's order. The group has members and a topology.
std::vector<Assignment> assign_sticky(const ModernGroup& group, const ConfiguredTopology& configured,
                                      size_t standby_replicas);

}  // namespace castellan::group::streams
