// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Gathers what the log directories have of one replica, for partition::decide_open.
//
// It also puts in order what an interrupted move or an earlier release has left: it sets a second copy aside, and
// converts old marks.
//
// Reactor 0. An error is the disk's, and is worth another attempt.

#pragma once

#include "replica/manager/directories/log_manager.h"
#include "replica/state/eligibility.h"

namespace castellan::store {

struct FoundReplica {
  partition::FolderFacts facts;
  std::string refusal;  // why the replica must stay offline, whatever the metadata says

  // These describe its live folder.
  LogDirectories::Directory* directory = nullptr;
  std::vector<io::DirectoryEntry> listing;  // as in LogManager::Placement
  int64_t lost_end = 0;                     // as in StoredFolderState

  // These describe a folder that is gone.
  std::string lost_folder;  // its path, if a directory lists it
  int64_t synced_end = 0;   // its recovery point

  std::vector<std::string> strays;  // those with its topic id and with records
};

Result<FoundReplica> find_replica(Context& context, LogManager& logs, Partition& partition,
                                  const image::Partition& metadata);

// Returns whether a replica that has a log may not keep it under this metadata. A leader's old mark is removed.
bool must_open_again(Context& context, LogManager& logs, const Partition& partition, const image::Partition& metadata);

}  // namespace castellan::store
