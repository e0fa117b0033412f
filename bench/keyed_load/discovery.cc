// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "discovery.h"

#include <thread>

#include "connection.h"
#include "protocol/wire/messages/find_coordinator_request.h"
#include "protocol/wire/messages/find_coordinator_response.h"
#include "protocol/wire/messages/init_producer_id_request.h"
#include "protocol/wire/messages/init_producer_id_response.h"
#include "protocol/wire/messages/list_offsets_request.h"
#include "protocol/wire/messages/list_offsets_response.h"
#include "protocol/wire/messages/metadata_request.h"
#include "protocol/wire/messages/metadata_response.h"
#include "protocol/wire/messages/offset_commit_request.h"
#include "protocol/wire/messages/offset_commit_response.h"

namespace castellan::keyed_load {
namespace {

constexpr int64_t latest_timestamp = -1;

// `attempt` returns an error code.
void retry(std::string_view activity, const std::function<int16_t()>& attempt) {
  const TimePoint deadline = Clock::now() + progress_timeout;
  int16_t code = attempt();
  for (; code != 0 && error_retriable(static_cast<ErrorCode>(code)) && Clock::now() < deadline; code = attempt())
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
  require_no_error(code, "{}", activity);
}

int16_t read_leaders(uint16_t port, const std::string& name, Topic& topic) {
  wire::MetadataRequest request{.allow_auto_topic_creation = false};
  request.topics->push_back({.name = name});
  auto response = call<wire::MetadataResponse>(port, request);
  if (response.error_code != 0) return response.error_code;
  const auto& found = response.topics.at(0);
  if (static_cast<ErrorCode>(found.error_code) == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
    exit_with("the broker on port {} does not know the topic '{}'. Create it first", port, name);
  if (found.error_code != 0) return found.error_code;

  constexpr auto id_of = &wire::MetadataResponse::MetadataResponseBroker::node_id;
  std::ranges::sort(response.brokers, {}, id_of);
  topic = {.id = found.topic_id, .partitions = std::vector<Partition>(found.partitions.size())};
  for (const auto& broker : response.brokers) {
    if (broker.host != "127.0.0.1" && broker.host != "localhost")
      exit_with("broker {} has the host '{}'. Set advertised.listeners to 127.0.0.1", broker.node_id, broker.host);
    topic.ports.push_back(static_cast<uint16_t>(broker.port));
  }
  for (const auto& partition : found.partitions) {
    if (partition.error_code != 0) return partition.error_code;
    const auto leader = std::ranges::find(response.brokers, partition.leader_id, id_of);
    if (leader == response.brokers.end()) return static_cast<int16_t>(ErrorCode::LEADER_NOT_AVAILABLE);
    topic.partitions.at(static_cast<size_t>(partition.partition_index)) = {
        .leader = static_cast<size_t>(leader - response.brokers.begin()), .leader_epoch = partition.leader_epoch};
  }
  return 0;
}

int16_t read_end_offsets(const std::string& name, size_t broker, Topic& topic) {
  wire::ListOffsetsRequest request{.replica_id = -1, .topics = {{.name = name}}, .timeout_ms = 30'000};
  for (size_t index = 0; index < topic.partitions.size(); ++index) {
    if (topic.partitions[index].leader != broker) continue;
    request.topics[0].partitions.push_back({.partition_index = static_cast<int32_t>(index),
                                            .current_leader_epoch = topic.partitions[index].leader_epoch,
                                            .timestamp = latest_timestamp});
  }
  for (const auto& found : call<wire::ListOffsetsResponse>(topic.ports[broker], request).topics) {
    for (const auto& partition : found.partitions) {
      if (partition.error_code != 0) return partition.error_code;
      topic.partitions.at(static_cast<size_t>(partition.partition_index)).end_offset = partition.offset;
    }
  }
  return 0;
}

}  // namespace

Topic find_topic(uint16_t port, const std::string& name) {
  Topic topic;
  retry(fmt::format("finding the leaders and end offsets of topic '{}'", name), [&] {
    int16_t code = read_leaders(port, name, topic);
    for (size_t broker = 0; code == 0 && broker < topic.ports.size(); ++broker)
      code = read_end_offsets(name, broker, topic);
    return code;
  });
  return topic;
}

Group find_group(const Topic& topic, const std::string& id) {
  Group group{.id = id};
  const wire::FindCoordinatorRequest find{.coordinator_keys = {id}};
  wire::OffsetCommitRequest commit{.group_id = id, .topics = {{.topic_id = topic.id}}};
  commit.topics[0].partitions.push_back({.committed_offset = topic.partitions[0].end_offset});
  retry(fmt::format("the first commit of group '{}'", id), [&] {
    const auto coordinator = call<wire::FindCoordinatorResponse>(topic.ports[0], find).coordinators.at(0);
    if (coordinator.error_code != 0) return coordinator.error_code;
    group.coordinator_port = static_cast<uint16_t>(coordinator.port);
    return call<wire::OffsetCommitResponse>(group.coordinator_port, commit).topics.at(0).partitions.at(0).error_code;
  });
  return group;
}

ProducerId new_producer_id(const Topic& topic) {
  const wire::InitProducerIdRequest request{.transactional_id = std::nullopt, .transaction_timeout_ms = INT32_MAX};
  ProducerId producer;
  retry("InitProducerId", [&] {
    const auto response = call<wire::InitProducerIdResponse>(topic.ports[0], request);
    producer = {.id = response.producer_id, .epoch = response.producer_epoch};
    return response.error_code;
  });
  return producer;
}

}  // namespace castellan::keyed_load
