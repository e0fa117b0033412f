// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-cluster: the cluster's id, its nodes and what they can do, and leave for nodes that do not come back. Output forms are Kafka's.

#include <algorithm>
#include <ostream>

#include "common/base/parse_number.h"
#include "tools/cluster/node_list.h"
#include "tools/cluster/nodes.h"
#include "tools/quorum/quorum_state.h"
#include "tools/terminal.h"
#include "tools/tools.h"
#include "protocol/wire/messages/unregister_broker_request.h"
#include "protocol/wire/messages/unregister_broker_response.h"
#include "protocol/wire/messages/unregister_controller_request.h"
#include "protocol/wire/messages/unregister_controller_response.h"

namespace castellan::cli {
namespace {


const std::vector<Option>& connection_with_short_names() {
  static const std::vector<Option> options{
      {.name = "--bootstrap-server", .short_name = "-b", .value = "BOOTSTRAP_SERVER", .exclusive_group = 1, .help = "A comma-separated list of host:port pairs of brokers."},
      {.name = "--bootstrap-controller", .short_name = "-C", .value = "BOOTSTRAP_CONTROLLER", .exclusive_group = 1, .help = "A comma-separated list of host:port pairs of controllers."},
      {.name = "--config", .value = "CONFIG", .exclusive_group = 2, .help = "Deprecated: use --command-config."},
      {.name = "--command-config", .short_name = "-c", .value = "COMMAND_CONFIG", .exclusive_group = 2, .help = "A file with client properties."}};
  return options;
}

// Takes the node out of the cluster's metadata. A cluster that does not have the request is told of, and no failure.
template <class Request, class Response>
Result<std::string> unregister(const AdminConnection& connection, const Parsed& parsed, int32_t Request::*field, std::string_view what) {
  const std::string text = *parsed.find("id");
  const auto id = parse_number<int32_t>(text);
  if (!id) return fail(ErrorCode::INVALID_REQUEST, "could not convert '{}' to an integer", text);
  client::Cluster cluster(connection.options);
  Request request;
  request.*field = *id;
  const auto response = cluster.ask<Response>(request, 0, top_error<Response>);
  const auto done = response ? succeeded(*response) : unexpected(response.error());
  if (done) return fmt::format("{} {} is no longer registered.\n", what, *id);
  if (done.error().code != ErrorCode::UNSUPPORTED_VERSION) return unexpected(done.error());
  parsed.reporter->note_failure();
  return fmt::format("The target cluster does not support the {} unregistration API.\n", what == "Broker" ? "broker" : "controller");
}

Result<void> check_broker_has_stopped(const AdminConnection& connection, const std::string& text) {
  const int32_t id = parse_number<int32_t>(text).value_or(-1);
  bool is_serving = false;
  if (connection.options.controllers) {
    client::Cluster cluster(connection.options);
    TRY(const WatchedQuorum quorum, watch_quorum(cluster, id));
    const auto is_it = [id](const QuorumMember& one) { return one.id == id && one.is_running; };
    is_serving = std::ranges::any_of(quorum.members.observers, is_it) || std::ranges::any_of(quorum.members.voters, is_it);
  } else {
    TRY(const auto cluster, describe_cluster(connection));
    const auto broker = std::ranges::find(cluster.brokers, id, &ClusterNode::broker_id);
    is_serving = broker != cluster.brokers.end() && ask_api_versions(connection, endpoint_of(*broker)).has_value();
  }
  if (!is_serving) return {};
  return fail(ErrorCode::INVALID_REQUEST, "Node {} is running, and its broker would serve nothing until a restart. Stop it first, or add --force.", id);
}

Result<std::string> list_endpoints(const AdminConnection& connection, bool fenced_too, bool json) {
  const bool controllers = connection.options.controllers;
  if (fenced_too && controllers) return fail(ErrorCode::INVALID_REQUEST, "The option --include-fenced-brokers is only supported with --bootstrap-server option");
  const auto cluster = describe_cluster(connection, fenced_too);
  if (!cluster && !json && cluster.error().code == ErrorCode::UNSUPPORTED_VERSION) return cluster.error().message + "\n";
  if (!cluster) return unexpected(cluster.error());
  if (json) {
    Json nodes = Json::array();
    for (const ClusterNode& node : cluster->brokers) nodes.add(node_json(node).set("endpointType", controllers ? "controller" : "broker"));
    return nodes.text() + "\n";
  }
  size_t host_width = cluster->brokers.empty() ? 100 : 0, rack_width = 0;
  for (const ClusterNode& node : cluster->brokers) {
    host_width = std::max(host_width, node.host.size());
    if (node.rack) rack_width = std::max(rack_width, node.rack->size());
  }
  if (rack_width == 0) rack_width = 10;
  std::string text;
  const auto row = [&](std::string_view id, std::string_view host, std::string_view port, std::string_view rack, std::string_view state, std::string_view type) {
    text += fmt::format("{:<10} {:<{}} {:<10} {:<{}} ", id, host, host_width, port, rack, rack_width);
    if (!controllers) text += fmt::format("{:<10} ", state);
    text += fmt::format("{:<15}\n", type);
  };
  row("ID", "HOST", "PORT", "RACK", "STATE", "ENDPOINT_TYPE");
  for (const ClusterNode& node : cluster->brokers) {
    row(std::to_string(node.broker_id), node.host, std::to_string(node.port), node.rack.value_or("null"), node.is_fenced ? "fenced" : "unfenced",
        controllers ? "controller" : "broker");
  }
  return text;
}

Result<std::string> api_versions(const AdminConnection& connection, bool json, Reporter& reporter) {
  TRY(auto cluster, describe_cluster(connection));
  std::ranges::sort(cluster.brokers, {}, &ClusterNode::broker_id);
  std::string text;
  Json nodes = Json::array();
  for (const ClusterNode& node : cluster.brokers) {
    const ApiReport report = report_api_versions(connection, node, reporter);
    text += report.text;
    nodes.add(report.json);
  }
  return json ? nodes.text() + "\n" : text;
}

Result<std::string> run_cluster_command(Parsed parsed, Environment& environment) {
  if (const auto old = parsed.find("config")) {
    environment.out << "Option --config has been deprecated and will be removed in a future version. Use --command-config instead.\n";
    parsed.given["command-config"] = {*old};
  }
  TRY(const AdminConnection connection, read_connection(parsed, "kafka-cluster", environment.files));
  if (parsed.command == "nodes") {
    TRY_VOID(print_nodes(parsed, connection, environment));
    return "";
  }
  if (parsed.command == "unregister" && environment.reporter->is_native() && !parsed.has("force")) TRY_VOID(check_broker_has_stopped(connection, parsed.value("id")));
  if (parsed.command == "unregister")
    return unregister<wire::UnregisterBrokerRequest, wire::UnregisterBrokerResponse>(connection, parsed, &wire::UnregisterBrokerRequest::broker_id, "Broker");
  if (parsed.command == "unregister-controller")
    return unregister<wire::UnregisterControllerRequest, wire::UnregisterControllerResponse>(connection, parsed, &wire::UnregisterControllerRequest::controller_id, "Controller");
  if (parsed.command == "list-endpoints") return list_endpoints(connection, parsed.has("include-fenced-brokers"), parsed.has("json"));
  if (parsed.command == "api-versions") return api_versions(connection, parsed.has("json"), *environment.reporter);
  TRY(const auto cluster, describe_cluster(connection));
  if (parsed.has("json")) return Json::object().set("clusterId", cluster.cluster_id).text() + "\n";
  return fmt::format("Cluster ID: {}\n", cluster.cluster_id);
}

}  // namespace

ToolSpec cluster_spec() {
  const auto with = [](std::vector<Option> options) {
    options.insert(options.end(), connection_with_short_names().begin(), connection_with_short_names().end());
    return options;
  };
  return {.program = "kafka-cluster", .purpose = "Shows the cluster's id, endpoints and API versions, and unregisters nodes.", .commands = {{"cluster-id", "Prints the cluster id.", with({json_option})},
           {.name = "nodes", .help = "Lists each node with its roles, its state, its program and its release.", .options = with({json_option}), .is_own = true},
           {"unregister", "Unregisters a broker.", with({{.name = "--id", .short_name = "-i", .value = "ID", .required = true, .help = "The ID of the broker to unregister."},
{.name = "--force", .help = "Unregisters the broker although it is running. It then serves nothing until it is restarted.", .is_own = true}})},
           {"unregister-controller", "Unregisters a controller.", with({{.name = "--id", .short_name = "-i", .value = "ID", .required = true, .help = "The ID of the controller to unregister."}})},
           {"list-endpoints", "Lists the addresses of the brokers or controllers.", with({{.name = "--include-fenced-brokers", .help = "Also lists fenced brokers."}, json_option})},
           {"api-versions", "Shows the API versions that the brokers or controllers support.", with({json_option})}}, .script = {.connection_may_precede_command = true}, .native = {.changes_cluster = without("nodes cluster-id list-endpoints api-versions"), .takes_client_file = without("--config"), .examples = {{"Show which program and release each node runs", "castellan cluster nodes"},
{"List the brokers", "castellan cluster list-endpoints"},
                    {"Unregister a broker that was removed permanently", "castellan cluster unregister --id 4"}}}};
}

int run_cluster(Parsed& parsed, Environment& environment) {
  on_interrupt_say("A change that was sent is not undone; list-endpoints shows the nodes.");
  if (!parsed.has("bootstrap-server") && !parsed.has("bootstrap-controller"))
    return end_with(1, "kafka-cluster: error: one of the arguments --bootstrap-server/-b --bootstrap-controller/-C is required\n", environment);
  return end_with(run_cluster_command(parsed, environment), environment);
}

}  // namespace castellan::cli
