// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Asks a running cluster about its quorum. The functions block. Errors are those of client/cluster.h.

#pragma once

#include "protocol/wire/messages/describe_quorum_response.h"
#include "tools/admin_connection.h"
#include "tools/quorum/voter_plan.h"

namespace castellan::cli {

Result<wire::DescribeQuorumResponse> describe_quorum(client::Cluster& cluster);

struct WatchedQuorum {
  QuorumMembers members;
  std::vector<wire::DescribeQuorumResponse::Node> addresses;  // of the voters
};
// Watches the quorum until each voter and each observer with that id has fetched twice, for three seconds at most.
// The time of a last fetch would not show that a node has just stopped. Without an id, it waits for all observers.
Result<WatchedQuorum> watch_quorum(client::Cluster& cluster, std::optional<int32_t> observer);

// Returns the same client settings with the voters' addresses, unless the connection is to controllers already.
Result<client::ClusterOptions> options_for_controllers(const AdminConnection& connection);

}  // namespace castellan::cli
