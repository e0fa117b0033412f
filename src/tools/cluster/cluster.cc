// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-cluster: the cluster's id, its nodes and what they can do, and leave for nodes that do not come back. Output forms are Kafka's.

#include <algorithm>
#include <ostream>

#include "common/base/parse_number.h"
#include "tools/cluster/nodes.h"
#include "tools/terminal.h"
#include "tools/tools.h"
#include "protocol/wire/messages/unregister_broker_request.h"
#include "protocol/wire/messages/unregister_broker_response.h"
#include "protocol/wire/messages/unregister_controller_request.h"
#include "protocol/wire/messages/unregister_controller_response.h"

namespace castellan::cli {
namespace {

using Kind = Option::Kind;

const std::vector<Option>& connection_with_short_names() {
  static const std::vector<Option> options{
      {"--bootstrap-server", "-b", Kind::value, false, 1, "A comma-separated list of host:port pairs of brokers."},
      {"--bootstrap-controller", "-C", Kind::value, false, 1, "A comma-separated list of host:port pairs of controllers."},
      {"--config", "", Kind::value, false, 2, "Deprecated: use --command-config."},
      {"--command-config", "-c", Kind::value, false, 2, "A file with client properties."}};
  return options;
}

CommandLine cluster_command_line() {
  const auto with = [](std::vector<Option> options) {
    options.insert(options.end(), connection_with_short_names().begin(), connection_with_short_names().end());
    return options;
  };
  return {"kafka-cluster",
          "Shows the cluster's id, endpoints and API versions, and unregisters nodes.",
          {{"cluster-id", "Prints the cluster id.", with({json_option})},
           {"unregister", "Unregisters a broker.", with({{"--id", "-i", Kind::value, true, 0, "The ID of the broker to unregister."}})},
           {"unregister-controller", "Unregisters a controller.", with({{"--id", "-i", Kind::value, true, 0, "The ID of the controller to unregister."}})},
           {"list-endpoints", "Lists the addresses of the brokers or controllers.", with({{"--include-fenced-brokers", "", Kind::flag, false, 0, "Also lists fenced brokers."}, json_option})},
           {"api-versions", "Shows the API versions that the brokers or controllers support.", with({json_option})}}};
}

// Takes the node out of the cluster's metadata. A cluster that does not have the request is told of, and no failure.
template <class Request, class Response>
Result<std::string> unregister(const AdminConnection& connection, const Parsed& parsed, int32_t Request::*field, std::string_view what) {
  const std::string text = *parsed.value("--id");
  const auto id = parse_number<int32_t>(text);
  if (!id) return fail(ErrorCode::INVALID_REQUEST, "could not convert '{}' to an integer", text);
  client::Cluster cluster(connection.options);
  Request request;
  request.*field = *id;
  const auto response = cluster.ask<Response>(request, 0, top_error<Response>);
  const auto done = response ? succeeded(*response) : unexpected(response.error());
  if (done) return fmt::format("{} {} is no longer registered.\n", what, *id);
  if (done.error().code != ErrorCode::UNSUPPORTED_VERSION) return unexpected(done.error());
  return fmt::format("The target cluster does not support the {} unregistration API.\n", what == "Broker" ? "broker" : "controller");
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

Result<std::string> api_versions(const AdminConnection& connection, bool json) {
  TRY(auto cluster, describe_cluster(connection));
  std::ranges::sort(cluster.brokers, {}, &ClusterNode::broker_id);
  std::string text;
  Json nodes = Json::array();
  for (const ClusterNode& node : cluster.brokers) {
    const ApiReport report = report_api_versions(connection, node);
    text += report.text;
    nodes.add(report.json);
  }
  return json ? nodes.text() + "\n" : text;
}

Result<std::string> run_cluster_command(Parsed parsed, Environment& environment) {
  if (const auto old = parsed.value("--config")) {
    environment.out << "Option --config has been deprecated and will be removed in a future version. Use --command-config instead.\n";
    parsed.given["--command-config"] = {*old};
  }
  TRY(const AdminConnection connection, read_connection(parsed, "kafka-cluster", environment.files));
  if (parsed.command == "unregister")
    return unregister<wire::UnregisterBrokerRequest, wire::UnregisterBrokerResponse>(connection, parsed, &wire::UnregisterBrokerRequest::broker_id, "Broker");
  if (parsed.command == "unregister-controller")
    return unregister<wire::UnregisterControllerRequest, wire::UnregisterControllerResponse>(connection, parsed, &wire::UnregisterControllerRequest::controller_id, "Controller");
  if (parsed.command == "list-endpoints") return list_endpoints(connection, parsed.has("--include-fenced-brokers"), parsed.has("--json"));
  if (parsed.command == "api-versions") return api_versions(connection, parsed.has("--json"));
  TRY(const auto cluster, describe_cluster(connection));
  if (parsed.has("--json")) return Json::object().set("clusterId", cluster.cluster_id).text() + "\n";
  return fmt::format("Cluster ID: {}\n", cluster.cluster_id);
}

}  // namespace

Manual cluster_manual() { return cluster_command_line().manual(); }

int run_cluster(std::span<const std::string> arguments, Environment& environment) {
  on_interrupt_say("A change that was sent is not undone; list-endpoints shows the nodes.");
  const Parsed parsed = cluster_command_line().parse(command_first(arguments, connection_with_short_names()), environment.files);
  if (parsed.exit_code) return end_with(*parsed.exit_code, parsed.message, environment);
  if (!parsed.has("--bootstrap-server") && !parsed.has("--bootstrap-controller"))
    return end_with(1, "kafka-cluster: error: one of the arguments --bootstrap-server/-b --bootstrap-controller/-C is required\n", environment);
  return end_with(run_cluster_command(parsed, environment), environment);
}

}  // namespace castellan::cli
