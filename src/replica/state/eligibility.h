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
  std::span<const NodeId> last_known_elr;
  bool is_recovering = false;
  bool is_unassigned = false;  // The replica has no directory, and none is recorded as lost.

  // The controller may elect this replica of a starting broker without a comparison of the logs.
  bool counts_as_complete() const;
  // The ISR has other members, and no election relies on this replica.
  bool others_have_records() const;
};

// What the log directories have of a replica.
struct FolderFacts {
  FolderState state = FolderState::absent;
  bool is_new = false;       // The broker has got the replica while it was running.
  bool hides_stray = false;  // The replica has never had records here, and a stray with its topic id has.
  // Nothing shows a later folder than that stray, such as an assignment to another log directory.
  bool stray_may_be_latest = false;
};

struct OpenDecision {
  enum class Action : uint8_t { open, create, wait };

  Action action = Action::wait;
  FolderState state = FolderState::absent;  // afterwards

  friend bool operator==(const OpenDecision&, const OpenDecision&) = default;
};

OpenDecision decide_open(const Eligibility& eligibility, const FolderFacts& facts);
// Returns whether a replica that waits in this state can get a log now.
bool is_folder_due(const Eligibility& eligibility, FolderState state);
// Returns whether a starting broker must register as after a crash because of this replica.
bool must_register_as_crashed(const Eligibility& eligibility, FolderState state);
// Returns whether the folder of a replica that serves is whole again. An ISR below the minimum does not advance the
// high watermark, so records that may be committed keep the folder's state until then.
bool is_in_sync(const Eligibility& eligibility, std::optional<int32_t> min_insync_replicas,
                bool has_maybe_committed_records);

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
