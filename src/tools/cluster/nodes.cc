// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/cluster/nodes.h"

#include "protocol/wire/operator_tags.h"
#include "tools/version.h"
#include "protocol/wire/api.h"
#include "protocol/wire/messages/api_versions_request.h"
#include "protocol/wire/messages/describe_cluster_request.h"

namespace castellan::cli {
namespace {

std::string versions_text(int16_t key, int16_t first, int16_t last) {
  const wire::ApiInfo* api = wire::find_api(key);
  std::string text = fmt::format("{}({}): {}", api ? api->name : "UNKNOWN", key, first);
  if (first != last) text += fmt::format(" to {}", last);
  if (api == nullptr) return text;
  if (api->valid.last < first) return text + " [unusable: node too new]";
  if (last < api->valid.first) return text + " [unusable: node too old]";
  return text + fmt::format(" [usable: {}]", std::min(api->valid.last, last));
}

}  // namespace

Result<wire::DescribeClusterResponse> describe_cluster(const AdminConnection& connection, bool fenced_too) {
  client::Cluster cluster(connection.options);
  wire::DescribeClusterRequest request;
  request.include_fenced_brokers = fenced_too;
  if (connection.options.controllers) request.endpoint_type = 2;
  const int16_t version_min = fenced_too ? 2 : connection.options.controllers ? 1 : 0;
  TRY(auto response, cluster.ask<wire::DescribeClusterResponse>(request, version_min, top_error<wire::DescribeClusterResponse>));
  TRY_VOID(succeeded(response));
  return response;
}

Result<wire::ApiVersionsResponse> ask_api_versions(const AdminConnection& connection, const io::Endpoint& node, bool with_release) {
  const auto deadline = client::Deadline::in(connection.options.one_attempt);
  TRY(const auto open, client::Connection::open(node, connection.options.client_id, deadline, connection.options.make_transport));
  wire::ApiVersionsRequest request;
  request.client_software_name = "castellan";
  request.client_software_version = program_version;
  if (with_release) request.unknown_tagged_fields.push_back({.tag = wire::release_tag});
  TRY(auto response, open->ask<wire::ApiVersionsResponse>(request, 0, deadline));
  if (const ErrorCode error = top_error(response); error != ErrorCode::NONE) return fail(error, "{}:{} does not say what it can do: {}", node.host, node.port, error_name(error));
  return response;
}

Json node_json(const ClusterNode& node) {
  return Json::object().set("id", node.broker_id).set("host", node.host).set("port", node.port).set("rack", node.rack).set("fenced", node.is_fenced);
}

ApiReport report_api_versions(const AdminConnection& connection, const ClusterNode& node, Reporter& reporter) {
  const std::string name = fmt::format("{}:{} (id: {} rack: {} isFenced: {})", node.host, node.port, node.broker_id, node.rack.value_or("null"), node.is_fenced);
  const auto versions = ask_api_versions(connection, endpoint_of(node));
  if (!versions) reporter.note_failure();
  if (!versions) return {fmt::format("{} -> ERROR: {}\n", name, versions.error().message), node_json(node).set("error", versions.error().message)};
  std::map<int16_t, std::string> lines;
  Json apis = Json::array();
  for (const auto& api : versions->api_keys) {
    lines[api.api_key] = versions_text(api.api_key, api.min_version, api.max_version);
    const wire::ApiInfo* known = wire::find_api(api.api_key);
    apis.add(Json::object().set("key", api.api_key).set("name", known ? Json(known->name) : Json()).set("minVersion", api.min_version).set("maxVersion", api.max_version));
  }
  for (const wire::ApiInfo& api : wire::all_apis()) {
    if (api.listeners & wire::LISTENER_BROKER) lines.try_emplace(static_cast<int16_t>(api.key), fmt::format("{}({}): UNSUPPORTED", api.name, static_cast<int16_t>(api.key)));
  }
  std::vector<std::string_view> in_order;
  for (const auto& [key, line] : lines) in_order.push_back(line);
  return {fmt::format("{} -> (\n\t{}\n)\n", name, fmt::join(in_order, ",\n\t")), node_json(node).set("apis", apis)};
}

}  // namespace castellan::cli
