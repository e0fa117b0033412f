// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a ready node lacks before another node can be stopped safely. /in-sync reports it. Pure.

#pragma once

#include <map>
#include <string>
#include <vector>

#include "metadata/image/image.h"

namespace castellan::node {

struct InSyncFacts {
  NodeId node;
  bool is_broker = false;
  bool must_vote = false;  // a controller that adds itself to the voters, or whose id is that of a voter
  bool is_observer = false;
  // This is set only on a controller-only node whose quorum writes regularly. A broker is not ready before it has
  // caught up.
  std::optional<WallTime> started = {};
  std::map<NodeId, Duration> voter_silences = {};  // on the leader: the time since each voter's last fetch
  bool names_partitions = true;
};

// Empty: in sync. Two kinds of replica do not count, because waiting for them protects nothing: those that a
// reassignment is adding, and those of partitions without a leader.
std::vector<std::string> what_is_not_in_sync(const InSyncFacts& facts, const image::Image& image);

}  // namespace castellan::node
