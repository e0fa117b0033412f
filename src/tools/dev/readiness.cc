// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/dev/readiness.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <string>

#include "client/admin/admin.h"
#include "client/error_texts.h"
#include "common/base/default_copies.h"
#include "common/config/min_isr.h"
#include "coordinator/runtime/partitioner.h"
#include "protocol/wire/messages/alter_user_scram_credentials_response.h"
#include "protocol/wire/messages/create_topics_request.h"
#include "protocol/wire/messages/create_topics_response.h"
#include "protocol/wire/messages/find_coordinator_request.h"
#include "protocol/wire/messages/find_coordinator_response.h"
#include "protocol/wire/messages/init_producer_id_request.h"
#include "protocol/wire/messages/init_producer_id_response.h"
#include "protocol/wire/messages/list_offsets_request.h"
#include "protocol/wire/messages/list_offsets_response.h"
#include "protocol/wire/messages/metadata_request.h"
#include "protocol/wire/messages/metadata_response.h"
#include "protocol/wire/messages/offset_fetch_request.h"
#include "protocol/wire/messages/offset_fetch_response.h"
#include "tools/dev/users.h"

namespace castellan::cli::dev {
namespace {

// Short, because signals are not handled during a request.
constexpr std::chrono::seconds request_timeout{2};
constexpr std::string_view offsets_topic = "__consumer_offsets";
constexpr std::string_view probe_name = "castellan-dev";

using TopicMetadata = wire::MetadataResponse::MetadataResponseTopic;

const TopicMetadata* find_topic(const wire::MetadataResponse& metadata, std::string_view name) {
  const auto found = std::ranges::find_if(metadata.topics, [&](const auto& topic) { return topic.name == name; });
  return found == metadata.topics.end() || found->partitions.empty() ? nullptr : &*found;
}

Result<void> check_code(int16_t code, std::string_view subject, const std::optional<std::string>& message = {}) {
  const auto checked = client::outcome(code, message);
  if (checked) return {};
  return unexpected(checked.error().with_context(subject));
}

}  // namespace

Readiness::Readiness(const Options& options, const LocalCluster& cluster, std::set<size_t> running, bool is_first_start)
    : options_(options),
      cluster_(cluster),
      running_(std::move(running)),
      is_first_start_(is_first_start),
      connections_(cluster.nodes.size()) {
  if (is_first_start) topics_ = options.topics;
}

Readiness Readiness::after_first_start(const Options& options, const LocalCluster& cluster) {
  std::set<size_t> all;
  for (size_t node = 0; node < cluster.nodes.size(); ++node) all.insert(node);
  return {options, cluster, std::move(all), true};
}

Readiness Readiness::after_restart(const Options& options, const LocalCluster& cluster, std::set<size_t> running) {
  return {options, cluster, std::move(running), false};
}

bool Readiness::is_running(int32_t id) const {
  return std::ranges::any_of(running_, [&](size_t node) { return cluster_.nodes[node].config.node_id.value == id; });
}

bool Readiness::is_permanent(const Error& error) {
  return !error_retriable(error.code) && !client::admin::is_retriable(error.code);
}

template <class Response, class Request>
Result<Response> Readiness::ask(size_t node, const Request& request) {
  const auto deadline = client::Deadline::in(request_timeout);
  std::unique_ptr<client::Connection>& connection = connections_[node];
  if (!connection) {
    const auto address = cluster_.nodes[node].plaintext_address();
    if (!address) {
      return fail(ErrorCode::INVALID_CONFIG, "{} has no PLAINTEXT listener for the readiness check",
                  cluster_.nodes[node].settings_file());
    }
    TRY(connection, client::Connection::open(*address, std::string(probe_name), deadline));
  }
  auto response = connection->ask<Response>(request, 0, deadline);
  if (!response) connection.reset();
  return response;
}

Result<void> Readiness::check() {
  std::map<size_t, wire::MetadataResponse> views;
  for (const size_t node : running_) {
    TRY(views[node], read_metadata(node));
  }
  if (is_first_start_) {
    TRY_VOID(create_users());
    TRY_VOID(create_topics(views[0]));
  }
  for (const size_t node : running_) {
    TRY_VOID(check_partitions(node, views[node]));
    TRY_VOID(check_coordinators(node, views[node]));
  }
  for (const size_t node : running_) TRY_VOID(check_producer_ids(node));
  if (!is_first_start_) return {};
  for (const size_t node : running_) TRY_VOID(check_logins(options_, cluster_, cluster_.nodes[node]));
  return {};
}

Result<void> Readiness::create_users() {
  if (has_created_users_) return {};
  for (const auto& request : credential_requests(options_.users)) {
    TRY(const auto response, ask<wire::AlterUserScramCredentialsResponse>(0, request));
    for (const auto& result : response.results)
      TRY_VOID(check_code(result.error_code, "cannot create the user " + result.user, result.error_message));
  }
  has_created_users_ = true;
  return {};
}

Result<wire::MetadataResponse> Readiness::read_metadata(size_t node) {
  const wire::MetadataRequest request{.topics = std::nullopt};
  TRY(auto metadata, ask<wire::MetadataResponse>(node, request));
  // Another server may have taken the port. Nothing may be created there.
  if (metadata.cluster_id != cluster_.cluster_id) {
    connections_[node].reset();
    return fail(ErrorCode::BROKER_NOT_AVAILABLE, "{} belongs to another cluster",
                cluster_.nodes[node].client_address());
  }
  for (const size_t other : running_) {
    const int32_t id = cluster_.nodes[other].config.node_id.value;
    if (std::ranges::none_of(metadata.brokers, [&](const auto& broker) { return broker.node_id == id; }))
      return fail(ErrorCode::BROKER_NOT_AVAILABLE, "broker {} has not joined the cluster", id);
  }
  return metadata;
}

Result<void> Readiness::create_topics(const wire::MetadataResponse& metadata) {
  wire::CreateTopicsRequest request;
  for (const TopicRequest& topic : topics_) {
    if (find_topic(metadata, topic.name)) continue;
    request.topics.push_back({topic.name, topic.partitions, -1});
    for (const auto& [key, value] : topic.settings) request.topics.back().configs.push_back({key, value});
  }
  if (!request.topics.empty()) {
    TRY(const auto response, ask<wire::CreateTopicsResponse>(0, request));
    for (const auto& topic : response.topics) {
      if (static_cast<ErrorCode>(topic.error_code) == ErrorCode::TOPIC_ALREADY_EXISTS) continue;
      TRY_VOID(check_code(topic.error_code, "cannot create the topic " + topic.name, topic.error_message));
    }
  }
  if (find_topic(metadata, offsets_topic)) return {};
  // The first search for a coordinator makes the broker create the offsets topic.
  const wire::FindCoordinatorRequest search{.coordinator_keys = {std::string(probe_name)}};
  TRY(const auto found, ask<wire::FindCoordinatorResponse>(0, search));
  for (const auto& coordinator : found.coordinators)
    TRY_VOID(check_code(coordinator.error_code, "groups have no coordinator", coordinator.error_message));
  return {};
}

Result<void> Readiness::check_partitions(size_t node, const wire::MetadataResponse& metadata) {
  const config::ServerConfig& server = cluster_.nodes[node].config;
  for (const TopicRequest& topic : topics_) {
    if (!find_topic(metadata, topic.name))
      return fail(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "node {} lacks the topic {}", server.node_id, topic.name);
  }
  const auto chosen_min_isr = config::min_isr_in(server.given);
  wire::ListOffsetsRequest request{.replica_id = -1};
  for (const TopicMetadata& topic : metadata.topics) {
    const std::string name = topic.name.value_or("");
    for (const auto& partition : topic.partitions) {
      const int32_t index = partition.partition_index;
      const auto is_up = [this](int32_t id) { return is_running(id); };
      const auto running_replicas = static_cast<size_t>(std::ranges::count_if(partition.replica_nodes, is_up));
      // The only complete replica may be on a node that is stopped.
      if (partition.leader_id < 0 && !is_first_start_ && running_replicas < partition.replica_nodes.size()) continue;
      if (partition.leader_id < 0) return fail(ErrorCode::LEADER_NOT_AVAILABLE, "{}-{} has no leader", name, index);
      const bool has_enough_in_sync =
          is_first_start_
              ? partition.isr_nodes.size() >=
                    std::min<size_t>(min_isr_for(chosen_min_isr, partition.replica_nodes.size()),
                                     partition.replica_nodes.size())
              : std::ranges::all_of(partition.isr_nodes, is_up) && partition.isr_nodes.size() == running_replicas;
      if (!has_enough_in_sync)
        return fail(ErrorCode::NOT_ENOUGH_REPLICAS, "{}-{} has too few in-sync replicas", name, index);
      if (partition.leader_id == server.node_id.value)
        client::admin::entry_for(request.topics, name)
            .partitions.push_back({.partition_index = index, .timestamp = -1});
    }
  }
  // The metadata names a leader before that broker has opened the partition's log.
  TRY(const auto response, ask<wire::ListOffsetsResponse>(node, request));
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions)
      TRY_VOID(check_code(partition.error_code, fmt::format("{}-{}", topic.name, partition.partition_index)));
  }
  return {};
}

// Reads the offsets of one unused group id for each partition that the node leads. That creates no group.
Result<void> Readiness::check_coordinators(size_t node, const wire::MetadataResponse& metadata) {
  const NodeId id = cluster_.nodes[node].config.node_id;
  const TopicMetadata* topic = find_topic(metadata, offsets_topic);
  if (!topic) return fail(ErrorCode::COORDINATOR_NOT_AVAILABLE, "node {} lacks the topic {}", id, offsets_topic);
  std::set<int32_t> led;
  for (const auto& partition : topic->partitions) {
    if (partition.leader_id == id.value) led.insert(partition.partition_index);
  }
  wire::OffsetFetchRequest request;
  for (int64_t number = 0; !led.empty(); ++number) {
    std::string group = fmt::format("{}-{}", probe_name, number);
    if (led.erase(runtime::partition_of(group, static_cast<int32_t>(topic->partitions.size()))) > 0)
      request.groups.push_back({.group_id = std::move(group), .topics = std::nullopt});
  }
  if (request.groups.empty()) return {};
  TRY(const auto response, ask<wire::OffsetFetchResponse>(node, request));
  for (const auto& group : response.groups)
    TRY_VOID(check_code(group.error_code, fmt::format("the group coordinator of node {}", id)));
  return {};
}

// A broker fetches its first block of producer ids when the first idempotent producer asks.
Result<void> Readiness::check_producer_ids(size_t node) {
  const wire::InitProducerIdRequest request{.transactional_id = std::nullopt};
  TRY(const auto response, ask<wire::InitProducerIdResponse>(node, request));
  return check_code(response.error_code,
                    fmt::format("the producer ids of node {}", cluster_.nodes[node].config.node_id));
}

}  // namespace castellan::cli::dev
