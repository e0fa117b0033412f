// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// castellan quorum recover --config FILE [--truncate-at-damage] [--dry-run | --yes]: a stopped survivor becomes the only voter of its quorum (metadata/quorum/recover.h).
// castellan quorum drop-metadata --config FILE [--from-offset N] [--replace-replicas] [--dry-run | --yes]: a stopped node gives up its metadata (metadata/quorum/drop_metadata.h).
// castellan quorum compare DIR...: which of some stopped controllers has the longest log.
//
// None is Apache Kafka's. All take the locks of the directories they look at, so they refuse beside a running node.

#pragma once

#include <span>

#include "common/base/result.h"
#include "tools/environment.h"

namespace castellan::cli {

enum class RecoverMode { show, dry_run, yes };

// What to print. `show` prints the plan, and asks for --yes by an error.
Result<std::string> recover_quorum(const std::string& config_file, RecoverMode mode, bool truncates_at_damage, Environment& environment);

Result<std::string> drop_node_metadata(const std::string& config_file, RecoverMode mode, std::optional<int64_t> from_offset, bool replaces_replicas, Environment& environment);

Result<std::string> compare_directories(std::span<const std::string> directories, Environment& environment);

}  // namespace castellan::cli
