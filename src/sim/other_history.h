// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// An operator confronts the broker with another history of the metadata. The broker must keep the changes that it
// knows to be committed, and must not continue them with records of the other history. What goes wrong is a violation
// in the report.

#pragma once

#include "sim/world.h"

namespace castellan::sim {

using Volumes = std::map<int, Node::Volume>;  // by node id

// Returns whether a replica must keep this batch. The list of records is the checkers' own.
bool changes_metadata(const LogEntry& entry);
// Returns whether `log` has the same batch.
bool has_batch(const LogMirror& log, const LogEntry& entry);
// Returns the value of --from-offset in a node's message.
std::optional<Offset> named_offset(const std::string& message);

Volumes copy_controller_volumes(World& world);

// In a calm world with a broker. The controllers run for a while on `old_copies`, or on empty volumes if there are
// none. Then they get their own volumes back, and the broker must catch up.
void run_on_wrong_volumes(World& world, Volumes old_copies);

// The quorum was just recovered without records that the broker has applied. The operator restarts the broker a few
// times, and only then deletes its metadata.
void restart_with_lost_records(World& world, Node& broker);

}  // namespace castellan::sim
