// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Makes a stopped controller the only voter of its quorum, with its own metadata log or that of any other node. For when the majority is lost for
// ever, the controllers run on old copies, or every voter's address has changed. Records that the log does not have are lost. An operator's decision,
// never a node's.
//
//   TRY(const RecoveryPlan plan, plan_recovery(files, directory, options));   // changes nothing; what it will do is in plan.text()
//   TRY(const std::string copies, recover(files, plan, now));
//
// It appends one batch of control records (leader, kraft.version 1, the voter set of this node alone) in an epoch far above every epoch that the
// directory has seen, so that a survivor which comes back with an epoch of its own is fenced by it, and follows. The node starts as the leader
// that has resigned from that epoch, and leads the next one. Further batches make up for changes that the log may lack (recovery_records.h).
//
// The caller holds the directory's lock, and has made sure that no leader can be reached. Blocks. A crash in between leaves a directory that can be
// recovered again, and whose copies are whole.

#pragma once

#include "common/config/server_config.h"
#include "metadata/quorum/survey.h"

namespace castellan::quorum {

struct RecoveryOptions {
  NodeId node;
  raft::Endpoints listeners;  // of this controller, by upper-case name, as others will reach it
  raft::VoterSet static_voters;
  config::ServerConfigPtr server;  // for the topics' defaults; without it no broker is fenced
  bool truncates_at_damage = false;
  // The log to continue with (survey_log), which may be this controller's. With it, the brokers of the other voters do not count as lost.
  std::optional<Survey> source;
  bool gives_up_changes = false;      // that this controller has, and the source lacks
  bool keeps_isr = false;             // for brokers that cannot report their logs
  std::vector<std::string> log_dirs;  // if this controller is a broker too
};

// How another node's log replaces this controller's (rebuild.h).
struct Rebuild {
  Survey source;
  std::vector<std::string> log_dirs;
  std::vector<std::string> strays;  // the folders to set aside (dropped_epochs.h)
  int64_t next_producer_id = -1;    // of the replaced log
  std::string losses;               // lines for the operator
};

struct RecoveryPlan {
  Survey survey;
  raft::Voter self;
  raft::VoterSet voters_before;
  Epoch epoch;  // new
  config::ServerConfigPtr server;
  std::optional<Rebuild> rebuild;
  bool are_other_voters_lost = true;
  bool keeps_isr = false;
  std::string after_damage;  // lines with the changes that the truncation gives up

  const Survey& log() const { return rebuild ? rebuild->source : survey; }  // that the quorum continues with
  std::string text() const;  // lines for the operator
};

// Refused: another node's directory, no cluster or directory id, damage in the log (unless it is to be truncated), an endpoint that nobody could reach.
// Also a source that plan_rebuild refuses.
Result<RecoveryPlan> plan_recovery(io::FileSystem& files, const std::string& directory, const RecoveryOptions& options);
// The same for a directory's own log, without the list of the changes after its damage.
Result<RecoveryPlan> plan_recovery(const Survey& survey, const RecoveryOptions& options);

// Answers the folder that holds the copies of what was changed.
Result<std::string> recover(io::FileSystem& files, const RecoveryPlan& plan, WallTime now);

}  // namespace castellan::quorum
