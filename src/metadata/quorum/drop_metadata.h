// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Makes a stopped node forget its metadata, so that it fetches the leader's. An operator does that when the node has
// changes that the quorum has lost. drop_plan.h decides whether a broker may, and what happens to its partitions.
//
//   TRY(const Survey survey, survey_directory(files, directory));
//   TRY_VOID(check_may_drop(survey, static_voters, knows_others));
//   TRY(const std::string copy, drop_metadata(files, survey, is_controller));
//
// The log and the snapshots move into a subfolder of the log's folder. A controller keeps its epoch and its vote, and
// votes again only when it has fetched a record of that epoch. Nothing outside the log's folder changes, except
// castellan.acknowledged.
//
// drop_metadata_tail keeps the records before an offset. A controller then votes at once, so a majority that needs it
// can elect a leader. The remaining records count as committed, and the next start compares them with the leader's.
//
// The caller holds the directory's lock. Blocks. After an error or a crash, a second run completes the work.

#pragma once

#include "metadata/quorum/survey.h"

namespace castellan::quorum {

// Fails for the only voter, which has nobody to fetch from. `knows_others`: the configuration names other controllers.
Result<void> check_may_drop(const Survey& survey, const raft::VoterSet& static_voters, bool knows_others);

// Fails unless the log can be truncated at `from`.
Result<void> check_tail_start(io::FileSystem& files, const Survey& survey, Offset from);

// Moves the log and the snapshots of `folder` into the folder `to`. With `keeps_vote`, quorum-state stays.
Result<void> move_log_files(io::FileSystem& files, const std::string& folder, const std::string& to, bool keeps_vote);

// Returns the folder that has the files now.
Result<std::string> drop_metadata(io::FileSystem& files, const Survey& survey, bool is_controller);
// Truncates the log at `from`, which check_tail_start has accepted. Returns the folder that has copies of the files.
Result<std::string> drop_metadata_tail(io::FileSystem& files, const Survey& survey, bool is_controller, Offset from,
                                       WallTime now);

}  // namespace castellan::quorum
