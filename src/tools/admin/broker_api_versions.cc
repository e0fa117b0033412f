// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-broker-api-versions. Health checks run it: each address is tried once, as by Kafka's tool.

#include "tools/admin/invocation.h"
#include "tools/cluster/nodes.h"

namespace castellan::cli::admin {
namespace {

uint32_t node_hash(const Node& node) {
  constexpr uint32_t not_fenced = 1237;  // Boolean.hashCode(false)
  uint32_t hash = 1;
  for (const uint32_t part : {java_hash(node.address.host), java_hash(node.id), uint32_t{node.address.port},
                              java_hash(node.rack.value_or("")), not_fenced})
    hash = 31 * hash + part;
  return hash;
}

Result<void> print_api_versions(Invocation& run) {
  const client::ClusterOptions& options = run.admin().options();
  auto nodes = run.admin().nodes(true);
  // An address that is silent has taken the time of those behind it.
  for (size_t tried = 1; !nodes && tried < options.bootstrap.size() && error_retriable(nodes.error().code); ++tried)
    nodes = run.admin().nodes(true);
  if (!nodes && nodes.error().code == ErrorCode::BROKER_NOT_AVAILABLE) nodes = run.admin().nodes();  // it is starting
  if (!nodes)
    return mistake("Request METADATA failed on brokers [{}]: {}", run.value("bootstrap-server"),
                   run.explained({ErrorCode::NONE, nodes.error().message}));
  for (const Node& node : hash_order_by(*nodes, node_hash)) {
    const ApiReport report = report_api_versions(
        {options, {}}, {node.id, node.address.host, node.address.port, node.rack}, *run.environment.reporter);
    run.print("{}", report.text);
    run.row(report.json);
  }
  return {};
}

Result<void> check_api_versions(Invocation& run) {
  run.defaults["request.timeout.ms"] = "5000";
  return run.given.require({"bootstrap-server"});
}

}  // namespace

AdminTool broker_api_versions_tool() {
  return {.program = "kafka-broker-api-versions",
          .purpose = "Shows the API versions that each broker supports.",
          .looking = {every_run},
          .check = check_api_versions,
          .act = print_api_versions,
          .native = {.changes_cluster = never,
                     .examples = {{"Show the API versions of each broker", "castellan broker-api-versions"}}}};
}

}  // namespace castellan::cli::admin
