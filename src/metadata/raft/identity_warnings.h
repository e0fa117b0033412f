// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The log lines about nodes whose ids do not fit the quorum. Pure.

#pragma once

#include <fmt/format.h>

#include "common/base/ids.h"
#include "common/base/words.h"

namespace castellan::raft {

inline std::string shared_id_warning(NodeId id) {
  return fmt::format(
      "this broker has node.id {}, which belongs to a controller. It cannot reach the quorum while that controller "
      "leads. Give the broker a node.id that no controller has, and format its directories again",
      id);
}

inline std::string other_cluster_warning(NodeId sender, std::string_view its_id, std::string_view own_id) {
  return fmt::format(
      "this node refuses the requests of {}, which has another cluster id: {}, not {}. Compare cluster.id in the "
      "nodes' meta.properties, and format the wrong one with `kafka-storage.sh format -t CLUSTER_ID -c FILE` on an "
      "empty directory",
      sender.value < 0 ? "a client" : fmt::format("node {}", sender), words::printable(its_id, 40), own_id);
}

}  // namespace castellan::raft
