// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The replicas of a stopped broker that must be copied again when it gives up metadata.
//
// The other history gives the dropped leader epochs out again. A folder with records of such an epoch then differs from
// its leader's log, and no truncation finds that. So the folder becomes a stray. Every other folder stays, and so does
// that of an only replica.
//
//   TRY(const auto folders, find_folders_with_epochs(files, log_dirs, epochs_begun_by(log.tail(from), before)));
//   TRY_VOID(set_folders_aside(files, log_dirs, folders, now));
//
// The caller holds the locks of the directories. Blocks. Errors: those of the file system.

#pragma once

#include <map>

#include "metadata/quorum/stored_log.h"

namespace castellan::quorum {

// The first leader epoch of each partition that is given up.
using DroppedEpochs = std::map<image::PartitionKey, int32_t>;

enum class Leaders : uint8_t {
  all,
  // A restored controller also elects brokers that do not follow it. They write nothing in those epochs.
  unfenced_in_tail,
};

// `before` is the metadata without `tail`.
DroppedEpochs epochs_begun_by(std::span<const StoredBatch> tail, const image::Image& before,
                              Leaders leaders = Leaders::all);
// Returns the epochs that the other history may lack, if it is not known where the two diverge. An only replica
// is among them if a snapshot may hide a reassignment: the other history can have further replicas.
DroppedEpochs epochs_begun_after_creation(const StoredLog& log);

// Returns the paths of the folders with records of those epochs. Fails if a directory is missing that may have one.
Result<std::vector<std::string>> find_folders_with_epochs(io::FileSystem& files,
                                                          const std::vector<std::string>& log_dirs,
                                                          const DroppedEpochs& epochs);

// Makes the broker register as after a crash, and renames the folders to strays.
Result<void> set_folders_aside(io::FileSystem& files, const std::vector<std::string>& log_dirs,
                               const std::vector<std::string>& folders, WallTime now);

// Returns lines for the operator, or nothing without folders.
std::string strays_text(const std::vector<std::string>& folders);

}  // namespace castellan::quorum
