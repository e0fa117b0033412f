// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The nodes of a running cluster, and questions to one of them.

#pragma once

#include "tools/admin_connection.h"
#include "tools/json.h"
#include "protocol/wire/messages/api_versions_response.h"
#include "protocol/wire/messages/describe_cluster_response.h"

namespace castellan::cli {

// Brokers, or controllers when the connection is to these. Nodes that are fenced are left out unless asked for: UNSUPPORTED_VERSION from a cluster that
// cannot say which are.
Result<wire::DescribeClusterResponse> describe_cluster(const AdminConnection& connection, bool fenced_too = false);

using ClusterNode = wire::DescribeClusterResponse::DescribeClusterBroker;

// What a node says of itself: its APIs and features.
Result<wire::ApiVersionsResponse> ask_api_versions(const AdminConnection& connection, const io::Endpoint& node, bool with_release = false);
inline io::Endpoint endpoint_of(const ClusterNode& node) { return {node.host, static_cast<uint16_t>(node.port)}; }

Json node_json(const ClusterNode& node);

// What a node says that it can do, or why it does not say.
struct ApiReport {
  std::string text;
  Json json;
};
ApiReport report_api_versions(const AdminConnection& connection, const ClusterNode& node, Reporter& reporter);

}  // namespace castellan::cli
