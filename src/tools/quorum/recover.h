// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// castellan quorum recover --config FILE [--from DIR] [--dry-run | --yes]: a stopped controller becomes the only voter of its quorum (metadata/quorum/recover.h).
// castellan quorum drop-metadata --config FILE [--from-offset N] [--dry-run | --yes]: a stopped node gives up its metadata (metadata/quorum/drop_plan.h).
// castellan quorum compare DIR...: which of some stopped nodes has the longest log (metadata/quorum/history_comparison.h).
//
// None is Apache Kafka's. All take the locks of the directories they look at, so they refuse beside a running node.

#pragma once

#include <span>

#include "common/base/result.h"
#include "tools/environment.h"

namespace castellan::cli {

enum class RecoverMode { show, dry_run, yes };

struct RecoverFlags {
  std::optional<std::string> from;
  bool truncates_at_damage = false;
  bool gives_up_changes = false;
  bool keeps_isr = false;
};

// What to print. `show` prints the plan, and asks for --yes by an error.
Result<std::string> recover_quorum(const std::string& config_file, RecoverMode mode, const RecoverFlags& flags, Environment& environment);

Result<std::string> drop_node_metadata(const std::string& config_file, RecoverMode mode, std::optional<int64_t> from_offset, bool gives_up_changes, Environment& environment);

// Locks the directory of a log that is only read (quorum::survey_log). Returns null for a copy that has no lock file.
Result<std::unique_ptr<io::FileLock>> lock_stored_log(io::FileSystem& files, std::string path);

Result<std::string> compare_directories(std::span<const std::string> directories, Environment& environment);

}  // namespace castellan::cli
