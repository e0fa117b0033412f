// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// StreamsGroupHeartbeat: the coordinator says which internal topics are missing, and they are created in the client's
// name.

#include <fmt/ranges.h>

#include "broker/broker.h"
#include "broker/handlers/handlers.h"
#include "broker/topic_creation.h"
#include "coordinator/group/streams/topology.h"
#include "coordinator/service/groups.h"
#include "replica/manager/topic_names.h"

namespace castellan::broker {

namespace {

Result<void> check_topic_names(const Rights& rights, const wire::StreamsGroupHeartbeatRequest& body) {
  if (!body.topology) return {};
  const auto names = group::streams::topic_names(body.topology->subtopologies);
  for (const std::string_view name : names) {
    if (store::is_internal_topic(name))
      return fail(ErrorCode::STREAMS_INVALID_TOPOLOGY, "Topic {} is the brokers' own; a topology cannot use it.", name);
    if (!store::is_valid_topic_name(name))
      return fail(ErrorCode::STREAMS_INVALID_TOPOLOGY,
                  "'{}' is no name for a topic: 1 to 249 of a-z, A-Z, 0-9, '.', '_' and '-'.", name);
  }
  for (const std::string_view name : names) {
    TRY_VOID(rights.require(AclOperation::DESCRIBE, Resource::topic(name)));
  }
  return {};
}

void create_missing(Broker& broker, const Request& client, group::StreamsAnswer& response) {
  std::vector<TopicCreation::Topic> topics;
  std::vector<std::string_view> denied;
  for (const auto& missing : response.missing_topics) {
    if (!broker.rights(client).allow_creating(missing.name)) denied.emplace_back(missing.name);
    auto& topic = topics.emplace_back();
    topic.name = missing.name;
    topic.num_partitions = missing.partitions;
    topic.replication_factor = missing.replication_factor == 0 ? int16_t{-1} : missing.replication_factor;
    for (const auto& config : missing.topic_configs) topic.configs.push_back({config.key, config.value, {}});
  }
  const auto pause = 2 * std::chrono::milliseconds(response.heartbeat_interval_ms);
  const std::string failures = denied.empty()
                                   ? broker.topic_creation().create_internal(client, std::move(topics), pause)
                                   : fmt::to_string(fmt::join(denied, ", "));
  if (failures.empty()) return;
  const std::string_view what = denied.empty() ? "Creation failed:" : "Unauthorized to CREATE on topics";
  for (auto& status : *response.status)
    if (status.status_code == static_cast<int8_t>(group::streams::StatusCode::MISSING_INTERNAL_TOPICS))
      status.status_detail = group::shortened(fmt::format("{}; {} {}.", status.status_detail, what, failures));
}

}  // namespace

void handle_streams_group_heartbeat(Broker& broker, RequestPtr request, wire::StreamsGroupHeartbeatRequest& body) {
  using Response = wire::StreamsGroupHeartbeatResponse;
  auto good = broker.groups().coordinator().check_enabled(group::GroupType::STREAMS);
  if (good) good = check_topic_names(broker.rights(*request), body);
  if (!good) return reply(*request, group::refusal<Response>(good.error()));
  group::ApiRequest input{.version = request->version(),
                          .client_id = request->start().client_id,
                          .client_host = "/" + request->client_host(),
                          .body = std::move(body)};
  broker.groups().handle(std::move(input),
                         [&broker, request = std::move(request)](const group::ApiResponseBody& given) {
                           auto response = std::get<group::StreamsAnswer>(given);
                           if (!response.missing_topics.empty()) create_missing(broker, *request, response);
                           reply(*request, static_cast<const Response&>(response));
                         });
}

}  // namespace castellan::broker
