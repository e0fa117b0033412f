// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/cluster/node_list.h"

#include <fmt/ranges.h>

#include "client/admin/configs.h"
#include "metadata/image/metadata_version.h"
#include "protocol/wire/messages/describe_configs_request.h"
#include "protocol/wire/operator_tags.h"
#include "tools/admin/invocation.h"
#include "tools/admin/table.h"
#include "tools/cluster/nodes.h"
#include "tools/quorum/quorum_state.h"

namespace castellan::cli {

namespace {

constexpr std::chrono::seconds node_patience{3};

struct ListedNode {
  std::set<std::string_view> roles;
  std::string_view quorum_role = "-";
  bool is_running = false;
  bool is_fenced = false;
  std::optional<io::Endpoint> address;
};

struct Program {
  std::string name;
  std::string release;
};

std::string kafka_release_of(const wire::ApiVersionsResponse& versions) {
  for (const auto& feature : versions.supported_features) {
    if (feature.name != image::metadata_version_feature) continue;
    const auto version = image::MetadataVersion::from_level(feature.max_version);
    return version ? std::string(version->name().substr(0, version->name().find('-'))) : "";
  }
  return {};
}

// Castellan 1.2.0 and earlier do not name their release, but have loggers of their own.
Result<bool> has_own_loggers(const AdminConnection& connection, int32_t id, const io::Endpoint& address) {
  const auto deadline = client::Deadline::in(node_patience);
  const client::ClusterOptions& options = connection.options;
  TRY(const auto open, client::Connection::open(address, options.client_id, deadline, options.make_transport));
  wire::DescribeConfigsRequest request;
  request.resources.push_back(
      {std::to_underlying(config::ResourceType::BROKER_LOGGER), std::to_string(id), std::nullopt});
  TRY(const auto response, open->ask<wire::DescribeConfigsResponse>(request, 1, deadline));
  TRY_VOID(client::admin::first_outcome(response.results));
  return std::ranges::any_of(response.results.front().configs,
                             [](const auto& logger) { return logger.name.starts_with("castellan."); });
}

Result<Program> program_at(AdminConnection connection, int32_t id, const io::Endpoint& address) {
  connection.options.one_attempt = node_patience;
  TRY(const auto versions, ask_api_versions(connection, address, true));
  if (auto release = wire::find_release(versions.unknown_tagged_fields)) return Program{"Castellan", *release};
  TRY(const bool is_castellan, has_own_loggers(connection, id, address));
  return is_castellan ? Program{"Castellan", "1.2.0 or earlier"} : Program{"Apache Kafka", kafka_release_of(versions)};
}

Result<std::map<int32_t, ListedNode>> find_nodes(const AdminConnection& connection, std::ostream& warnings) {
  std::map<int32_t, ListedNode> nodes;
  const auto add = [&nodes](int32_t id, std::string_view role, io::Endpoint address) -> ListedNode& {
    ListedNode& node = nodes[id];
    node.roles.insert(role);
    if (!node.address) node.address = std::move(address);
    return node;
  };
  if (!connection.options.controllers) {
    TRY(const auto brokers, describe_cluster(connection, true));
    for (const ClusterNode& one : brokers.brokers)
      add(one.broker_id, "broker", endpoint_of(one)).is_fenced = one.is_fenced;
  }
  client::Cluster cluster(connection.options);
  TRY(const WatchedQuorum quorum, watch_quorum(cluster, std::nullopt));
  TRY(auto options, options_for_controllers(connection));
  options.timeout = options.one_attempt = node_patience;
  const auto controllers = describe_cluster({std::move(options), {}});
  if (!controllers)
    warnings << fmt::format("Controllers that are no voters are missing: {}\n", controllers.error().message);
  for (const ClusterNode& one : controllers.value_or(wire::DescribeClusterResponse()).brokers)
    add(one.broker_id, "controller", endpoint_of(one));
  for (const auto& voter : quorum.addresses) {
    for (const auto& listener : voter.listeners) add(voter.node_id, "controller", {listener.host, listener.port});
  }
  for (const QuorumMember& voter : quorum.members.voters) {
    nodes[voter.id].quorum_role = voter.id == quorum.members.leader ? "leader" : "voter";
    nodes[voter.id].is_running = voter.is_running;
  }
  for (const QuorumMember& observer : quorum.members.observers) {
    if (!observer.is_running) continue;
    ListedNode& node = nodes[observer.id];
    if (node.roles.empty()) node.roles.insert("broker");
    if (!node.is_running) node.quorum_role = node.quorum_role == "voter" ? "voter with a new disk" : "observer";
    node.is_running = true;
  }
  return nodes;
}

}  // namespace

Result<void> print_nodes(const Parsed& parsed, const AdminConnection& connection, Environment& environment) {
  using admin::Cell;
  TRY(const auto nodes, find_nodes(connection, environment.err));
  admin::Invocation run(parsed, environment);
  admin::Table table{{"ID"}, {"ROLES"}, {"QUORUM"}, {"STATE"}, {"ADDRESS"}, {"PROGRAM"}, {"RELEASE"}};
  for (const auto& [id, node] : nodes) {
    Result<Program> program = Program{};
    if (node.is_running) {
      program = node.address ? program_at(connection, id, *node.address)
                             : mistake("only a broker knows its address. Give --bootstrap-server");
    }
    if (!program) run.warn("The program of node {} is not known: {}\n", id, run.text_of(program.error()));
    table.add({id, fmt::format("{}", fmt::join(node.roles, ",")), std::string(node.quorum_role),
               std::string(!node.is_running ? "down"
                           : node.is_fenced ? "fenced"
                                            : "up"),
               Cell::or_dash(node.address ? fmt::format("{}:{}", node.address->host, node.address->port) : ""),
               Cell::or_dash(program.value_or(Program{}).name), Cell::or_dash(program.value_or(Program{}).release)});
  }
  table.print(run, {.before = "", .between = "  "});
  run.end({});
  return {};
}

}  // namespace castellan::cli
