// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Asks one controller whether it belongs to a cluster, and what it knows of the quorum. This works without a leader.
// The requests change nothing on the controller. Blocks. Any thread.

#pragma once

#include "client/connection.h"
#include "common/base/ids.h"
#include "protocol/wire/messages/describe_quorum_response.h"

namespace castellan::cli::doctor {

using QuorumDescription = wire::DescribeQuorumResponse::PartitionData;

struct ControllerProbe {
  io::Endpoint address;
  // As client::Connection, and MISMATCHED_ENDPOINT_TYPE for a broker, INCONSISTENT_CLUSTER_ID and
  // CLUSTER_AUTHORIZATION_FAILED.
  Result<void> outcome = {};
  std::string cluster_id = {};          // if it differs, and the controller has a leader
  std::optional<int32_t> node_id = {};  // if it is not the expected one, or -1 for an unknown one
  int32_t epoch = -1;
  std::optional<io::Endpoint> leader = {};       // that the controller knows
  std::optional<QuorumDescription> quorum = {};  // if it is the leader
};

// An empty `cluster_id` matches any. `ids` is empty, or the node id that is expected and then other likely ones.
ControllerProbe probe_controller(const io::Endpoint& address, const std::string& cluster_id,
                                 std::span<const NodeId> ids, const io::ClientTransportFactory& transport,
                                 Duration timeout);

// The leader's clock at the time of the description.
int64_t time_of(const QuorumDescription& quorum);

}  // namespace castellan::cli::doctor
