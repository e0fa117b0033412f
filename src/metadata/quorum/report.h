// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the quorum's replica knows of itself at a moment, for metrics and the page. Asked for (MetadataNode::report), never kept up to date.

#pragma once

#include <array>
#include <string>

#include "common/base/ids.h"
#include "metadata/quorum/recent_latency.h"
#include "metadata/raft/types.h"

namespace castellan::quorum {

// Apache Kafka's words for current-state, and `resigned`, which it counts among the unattached. A follower that is no voter is an observer.
inline constexpr std::array replica_states{"leader",     "follower",         "observer", "candidate", "prospective", "prospective-voted",
                                           "unattached", "unattached-voted", "resigned"};

struct QuorumReport {
  std::string state;          // one of replica_states
  NodeId leader = no_node;    // -1: none is known
  NodeId voted_for = no_node; // in this epoch; -1: nobody
  DirectoryId voted_directory;
  Epoch epoch;
  Offset high_watermark{-1};
  Offset log_end;
  Offset log_start;
  Epoch log_end_epoch{-1};
  size_t voters = 0;
  std::map<NodeId, raft::Endpoints> voter_listeners;
  // On the leader: how long ago each voter has fetched. None if it has not in this epoch.
  std::map<NodeId, std::optional<Duration>> voter_silences;
  bool needs_other_nodes = false;      // it cannot lead alone, and knows another leader, voter or bootstrap server
  bool ignores_static_voters = false;  // controller.quorum.voters is set, and the log has voters
  bool changes_voters = false;         // leader: a change is under way
  size_t observers = 0;            // that the leader has heard of lately; 0 elsewhere
  size_t waiting_bytes = 0;        // of proposals that wait for the write that runs
  double appended_per_second = 0;  // records: as leader
  double fetched_per_second = 0;   // and from one
  std::optional<RecentLatency::Summary> commits;    // leader: from a record's append to its commit
  std::optional<RecentLatency::Summary> elections;  // from standing for election to a leader that this replica follows, or is
};

}  // namespace castellan::quorum
