// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What `castellan quorum drop-metadata` gives up on a node, and whether that is safe.
//
//   TRY(const DropPlan plan, plan_drop(files, survey, {.from = offset, .log_dirs = log_dirs}));
//   TRY_VOID(set_folders_aside(files, log_dirs, plan.strays, now));   // then drop_metadata.h
//
// A quorum that has lost producer ids gives them out again, and one that has lost a partition's changes elects by an
// outdated ISR or assignment. No change on this node prevents that, but `castellan quorum recover` does. So a broker
// gives up such changes only if it has seen the epoch of a later recovery.
//
// A lost reassignment can return a partition to brokers that have all deleted it. That needs the operator's consent.
//
// A node with a damaged log cannot compare it with the leader's. It is taken to have the quorum's history.
//
// The caller holds the locks of the node's directories. Changes nothing, and blocks.

#pragma once

#include "metadata/quorum/change_list.h"

namespace castellan::quorum {

struct DropOptions {
  std::optional<Offset> from;         // nothing for the whole log
  std::vector<std::string> log_dirs;  // none unless the node is a broker
  bool gives_up_changes = false;
};

struct DropPlan {
  ChangeList changes;
  std::vector<std::string> strays;  // the folders to set aside

  // Returns lines for the operator.
  std::string text() const;
};

// Fails with the list of the changes if they cannot be given up safely.
Result<DropPlan> plan_drop(io::FileSystem& files, const Survey& survey, const DropOptions& options);

}  // namespace castellan::quorum
