// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What runs have exercised: how often each disturbance and each feature occurred, and which file operations of the
// brokers failed. A plain value without pointers, so that the processes of a run can keep it in shared memory.

#pragma once

#include <array>
#include <string>

#include "sim/cluster/plan.h"

namespace castellan::sim::cluster {

enum class Feature : uint8_t {
  acknowledged_records,
  consumed_records,
  committed_transactions,
  pipelined_requests,
  overlapping_requests,
  interleaved_steps,
  preempted_reactors,
  deferred_writes,
  grouped_writes,
  segments_created,
  segments_deleted,
  segments_compacted,
  moves_finished,
  records_deleted,
  topics_deleted,
  reassignments,
  classic_generations,
  static_member_restarts,
  consumer_heartbeats,
  share_heartbeats,
  streams_heartbeats,
  share_acknowledgements,
  offset_commits,
  leader_epochs,
  quorum_epochs,
  failed_starts,
  refused_files,
  refused_folders,
  missing_nodes,
  restored_snapshots,
  restored_copies,
  reordered_directories,
  removed_folders,
  producer_ids,
  unclean_elections,
  lost_metadata,
  wrong_metadata_logs,
  old_strays,
  refused_leaders,  // exits of nodes whose metadata log contradicts the leader's
  rebuilds_from_brokers,
  dropped_metadata,
  adoptions,
  named_adoptions,  // those that the message of an offline replica has asked for
  forced_elections,
  records_in_strays,  // acknowledged, and not served
  records_in_truncated_files,
  segments_uploaded,
  remote_segments_deleted,
  downloads,
  denied_reads,
  take_overs,
  later_uploads,    // partitions that the comparison of a take-over has reported
  owner_deletions,  // segments that a second cluster knows, and that the original has deleted
  shared_prefixes,
  count_,
};

enum class FileOperation : uint8_t { open, read, write, truncate, sync, list, make_directory, remove, rename, count_ };
enum class FileKind : uint8_t {
  segment,
  offset_index,
  time_index,
  transaction_index,
  producer_snapshot,
  leader_epochs,
  partition_metadata,
  compaction_output,
  deleted_segment,
  manifest,
  partition_folder,
  log_directory_file,
  log_directory,
  remote_cache,
  other,
  count_,
};
FileKind kind_of_file(std::string_view path);

class Coverage {
 public:
  void count(Disturbance disturbance) { ++disturbances_.at(static_cast<size_t>(disturbance)).times; }
  void count(Feature feature, uint64_t times = 1) { features_.at(static_cast<size_t>(feature)).times += times; }
  void count(FileOperation operation, FileKind kind, bool failed);
  uint64_t times(Disturbance disturbance) const { return disturbances_.at(static_cast<size_t>(disturbance)).times; }
  uint64_t times(Feature feature) const { return features_.at(static_cast<size_t>(feature)).times; }

  // Adds what one seed has counted.
  void add_seed(const Coverage& seed);
  // Adds a sum of seeds.
  void add(const Coverage& other);
  // Some lines. The last ones name the file operations that ran and never failed: no seed reached their error paths.
  std::string text() const;

 private:
  struct Count {
    uint64_t times = 0;
    uint64_t seeds = 0;
  };
  struct Outcomes {
    uint64_t calls = 0;
    uint64_t failures = 0;
  };
  static constexpr size_t kinds = static_cast<size_t>(FileKind::count_);

  std::array<Count, disturbance_count> disturbances_{};
  std::array<Count, static_cast<size_t>(Feature::count_)> features_{};
  std::array<Outcomes, static_cast<size_t>(FileOperation::count_) * kinds> operations_{};
};

}  // namespace castellan::sim::cluster
