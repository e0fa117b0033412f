// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Makes strays the folders of their partitions again, on a stopped node (`castellan storage adopt`). It deletes no
// record: each folder that is in the way becomes a stray.
//
//   TRY(const AdoptionPlan plan, plan_adoption_of_all(files, {.log_dirs = log_dirs, .id = node, .topics = &topics}));
//   TRY(const auto displaced, adopt(files, plan, prng));
//
// The caller holds the locks of the node's directories. The functions block, and run on any one thread.
// Errors: a request that cannot work is INVALID_REQUEST, and changes nothing. After a failed file operation or a crash,
// the node may start, and the same request completes the work.

#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "common/base/prng.h"
#include "log/directory/topic_partition.h"
#include "system/io/file.h"

namespace castellan::image {
struct Topics;
}

namespace castellan::store {

struct StoppedNode {
  std::vector<std::string> log_dirs;
  NodeId id;
  const image::Topics* topics = nullptr;  // From the node's own metadata log. Null if that has no records.
};

struct AdoptionPlan {
  struct Adoption {
    std::string stray;
    std::string directory;  // the entry of log_dirs that has it
    log::TopicPartition name;
    std::optional<TopicId> topic;
    std::vector<std::string> displaced;  // the partition's live folders and copies of moves, which become strays
    bool is_unassigned = false;          // The node's metadata has no such replica, so a start may set it aside again.
  };
  struct Skipped {
    std::string stray;
    std::string reason;
    bool needs_decision = false;  // It may be the right folder, and only the operator can tell.
  };

  std::vector<std::string> log_dirs;
  std::vector<Adoption> adoptions;
  std::vector<Skipped> skipped;
};

// Plans the adoption of these strays, also in the place of folders with records. Each path is an entry of log_dirs,
// joined with the folder's name.
Result<AdoptionPlan> plan_adoption(io::FileSystem& files, const StoppedNode& node, std::span<const std::string> strays);
// Plans the adoption of each stray that is the only one for a replica without records.
Result<AdoptionPlan> plan_adoption_of_all(io::FileSystem& files, const StoppedNode& node);

struct DisplacedFolder {
  std::string path;
  std::string stray;  // its new path
};
// Carries the plan out, and returns when it is on disk. `prng` gives the new strays their names.
Result<std::vector<DisplacedFolder>> adopt(io::FileSystem& files, const AdoptionPlan& plan, Prng& prng);

// Returns whether the folder has a segment with bytes, or one that begins above offset 0.
Result<bool> has_had_records(io::FileSystem& files, const std::string& folder);

}  // namespace castellan::store
