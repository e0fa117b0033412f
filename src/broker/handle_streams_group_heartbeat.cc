// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// StreamsGroupHeartbeat: the coordinator says which internal topics are missing, and they are created in the client's
// name.

#include "broker/broker.h"
#include "broker/handlers.h"
#include "broker/topic_creation.h"
#include "coordinator/groups.h"
#include "group/streams/topology.h"
#include "store/topic_names.h"

namespace castellan::broker {

namespace {

Result<void> check_topic_names(const wire::StreamsGroupHeartbeatRequest& body) {
  if (!body.topology) return {};
  std::vector<std::string_view> names;
  for (const auto& subtopology : body.topology->subtopologies) {
    names.insert(names.end(), subtopology.source_topics.begin(), subtopology.source_topics.end());
    names.insert(names.end(), subtopology.repartition_sink_topics.begin(), subtopology.repartition_sink_topics.end());
    for (const auto& topic : subtopology.repartition_source_topics) names.emplace_back(topic.name);
    for (const auto& topic : subtopology.state_changelog_topics) names.emplace_back(topic.name);
  }
  for (const std::string_view name : names) {
    if (store::is_internal_topic(name))
      return fail(ErrorCode::STREAMS_INVALID_TOPOLOGY, "Topic {} is the brokers' own; a topology cannot use it.", name);
    if (!store::is_valid_topic_name(name))
      return fail(ErrorCode::STREAMS_INVALID_TOPOLOGY,
                  "'{}' is no name for a topic: 1 to 249 of a-z, A-Z, 0-9, '.', '_' and '-'.", name);
  }
  return {};
}

void create_missing(Broker& broker, const Request& client, group::StreamsAnswer& answer) {
  std::vector<TopicCreation::Topic> topics;
  for (const auto& missing : answer.missing_topics) {
    auto& topic = topics.emplace_back();
    topic.name = missing.name;
    topic.num_partitions = missing.partitions;
    topic.replication_factor = missing.replication_factor == 0 ? int16_t{-1} : missing.replication_factor;
    for (const auto& config : missing.topic_configs) topic.configs.push_back({config.key, config.value, {}});
  }
  const auto pause = 2 * std::chrono::milliseconds(answer.heartbeat_interval_ms);
  const std::string failures = broker.topic_creation().create_internal(client, std::move(topics), pause);
  if (failures.empty()) return;
  for (auto& status : *answer.status)
    if (status.status_code == static_cast<int8_t>(group::streams::StatusCode::MISSING_INTERNAL_TOPICS))
      status.status_detail = group::shortened(fmt::format("{}; Creation failed: {}.", status.status_detail, failures));
}

}  // namespace

void handle_streams_group_heartbeat(Broker& broker, RequestPtr request, wire::StreamsGroupHeartbeatRequest& body) {
  using Response = wire::StreamsGroupHeartbeatResponse;
  auto good = broker.groups().coordinator().check_enabled(group::GroupType::STREAMS);
  if (good) good = check_topic_names(body);
  if (!good) return reply(*request, group::refusal<Response>(good.error()));
  group::ApiRequest input{.version = request->version(),
                          .client_id = request->start().client_id,
                          .client_host = "/" + request->client_host(),
                          .body = std::move(body)};
  broker.groups().handle(std::move(input),
                         [&broker, request = std::move(request)](const group::ApiResponseBody& given) {
                           auto answer = std::get<group::StreamsAnswer>(given);
                           if (!answer.missing_topics.empty()) create_missing(broker, *request, answer);
                           reply(*request, static_cast<const Response&>(answer));
                         });
}

}  // namespace castellan::broker
