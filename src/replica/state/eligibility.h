// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A broker's part in the safety of elections: what it does about a replica that has lost records, and what it reports
// of a log (doc/internals/protocols/unclean-recovery.md).
//
// The controller takes a member of the ELR for complete until its broker registers as after a crash. A directory id
// cannot show a loss, because a resignation overwrites it and a new disk can get the old one.
//
// Pure. The broker and the leadership explorer both decide by these functions.

#pragma once

#include <span>

#include "protocol/wire/log_reports.h"
#include "replica/state/replica.h"

namespace castellan::partition {

// What the metadata says of this broker's replica.
struct Eligibility {
  NodeId self;
  NodeId leader = no_node;
  size_t replicas = 0;
  std::span<const NodeId> isr;
  std::span<const NodeId> elr;
  bool is_recovering = false;
  bool is_unassigned = false;  // The replica has no directory, and none is recorded as lost.
  bool has_resigned = false;   // Its directory is recorded as lost, so no controller elects it.

  // The controller may elect this replica of a starting broker without a comparison of the logs.
  bool counts_as_complete() const;
  // The ISR has other members, and no election relies on this replica.
  bool others_have_records() const;
};

struct MissingFolder {
  Replica::Folder outcome = Replica::Folder::recreated;
  bool registers_as_crashed = false;
};

// A replica from before the broker's start has no folder. `is_remembered`: a log directory records that it had one.
MissingFolder decide_missing_folder(const Eligibility& eligibility, bool is_remembered);
// A replica without a folder gets a new one now.
bool is_folder_due(const Eligibility& eligibility, Replica::Folder folder);

struct LogOutline {
  int64_t start = 0;
  int64_t high_watermark = 0;
  int64_t end = 0;
  std::vector<wire::EpochStart> epochs;
  bool is_damaged = false;
};

// `log` is nothing if the replica is offline. The caller adds the partition and its leader epoch.
wire::LogReport report_log(const Replica& replica, const std::optional<LogOutline>& log);

}  // namespace castellan::partition
