// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/workloads/admin.h"

#include "protocol/record/builder.h"
#include "protocol/wire/messages/alter_partition_reassignments_request.h"
#include "protocol/wire/messages/alter_partition_reassignments_response.h"
#include "protocol/wire/messages/alter_replica_log_dirs_request.h"
#include "protocol/wire/messages/alter_replica_log_dirs_response.h"
#include "protocol/wire/messages/create_topics_request.h"
#include "protocol/wire/messages/create_topics_response.h"
#include "protocol/wire/messages/delete_records_request.h"
#include "protocol/wire/messages/delete_records_response.h"
#include "protocol/wire/messages/delete_topics_request.h"
#include "protocol/wire/messages/delete_topics_response.h"
#include "protocol/wire/messages/elect_leaders_request.h"
#include "protocol/wire/messages/elect_leaders_response.h"
#include "protocol/wire/messages/incremental_alter_configs_request.h"
#include "protocol/wire/messages/incremental_alter_configs_response.h"
#include "protocol/wire/messages/produce_request.h"
#include "protocol/wire/messages/produce_response.h"
#include "sim/tiered/tiered_plan.h"

namespace castellan::sim::cluster {

namespace {

constexpr int8_t topic_resource = 2;

// Returns a topic without assignments.
wire::CreateTopicsRequest::CreatableTopic creatable_topic(const TopicPlan& plan) {
  wire::CreateTopicsRequest::CreatableTopic topic{.name = plan.name, .num_partitions = -1, .replication_factor = -1};
  for (const auto& [key, value] : plan.configs) topic.configs.push_back({.name = key, .value = value});
  return topic;
}

}  // namespace

template <class Response, class Request>
void Admin::send(int broker, const Request& request, int16_t version, std::function<void(const Response&)> done) {
  ++in_flight_;
  ClientConnection& connection =
      connections_.emplace_back(ClientConnection{fmt::format("admin-{}", connections_.size())});
  // Longer than a pause: the request is not still waiting in a broker when its time is over.
  constexpr std::chrono::seconds timeout{6};
  clients_.send<Response>(
      connection, broker, request, version,
      [this, done = std::move(done)](const Response* response) {
        --in_flight_;
        if (response && done) done(*response);
      },
      timeout);
}

int Admin::any_broker() { return static_cast<int>(clients_.random.between(1, clients_.environment.plan.brokers)); }

std::vector<int32_t> Admin::any_replicas() {
  std::vector<int32_t> replicas;
  while (std::ssize(replicas) < clients_.environment.plan.replication_factor) {
    const int32_t id = any_broker();
    if (!std::ranges::contains(replicas, id)) replicas.push_back(id);
  }
  return replicas;
}

void Admin::create(const std::vector<TopicPlan>& topics) {
  wire::CreateTopicsRequest request;
  for (const TopicPlan& plan : topics) {
    auto& topic = request.topics.emplace_back(creatable_topic(plan));
    for (int32_t index = 0; index < plan.partitions; ++index)
      topic.assignments.push_back({.partition_index = index, .broker_ids = any_replicas()});
  }
  send<wire::CreateTopicsResponse>(any_broker(), request, 7, [](const wire::CreateTopicsResponse& response) {
    for (const auto& topic : response.topics)
      CHECK(error_of(&topic) != ErrorCode::INVALID_CONFIG, "{}", topic.error_message.value_or(""));
  });
}

void Admin::create_topic(const TopicPlan& topic, const std::vector<std::vector<int32_t>>& replicas) {
  wire::CreateTopicsRequest request;
  auto& created = request.topics.emplace_back(creatable_topic(topic));
  for (const auto& brokers : replicas)
    created.assignments.push_back({static_cast<int32_t>(created.assignments.size()), brokers});
  send<wire::CreateTopicsResponse>(any_broker(), request, 7);
}

void Admin::create_planned_topics() {
  if (has_planned_topics()) return;
  create(clients_.environment.plan.topics);
  clients_.after(1000, 1000, [this] { create_planned_topics(); });
}

bool Admin::has_planned_topics() const {
  return std::ranges::all_of(clients_.environment.plan.topics, [&](const TopicPlan& topic) {
    return clients_.metadata.image()->topics.by_name(topic.name) != nullptr;
  });
}

void Admin::churn_topic() {
  const std::string name = fmt::format("scratch{}", scratch_topic_);
  if (!clients_.metadata.image()->topics.by_name(name)) {
    TopicPlan topic{name, 1, {{"flush.messages", "1"}}};
    if (clients_.environment.plan.tiered)
      topic.configs.merge(tiering_configs({.local_retention_ms = 1}, Tiering::copies));
    return create({topic});
  }
  if (clients_.random.chance(0.6)) {
    record::BatchBuilder builder({});
    builder.append(clients_.environment.wall_ms(), std::nullopt, as_bytes(name));
    wire::ProduceRequest request{.acks = 1, .timeout_ms = 1000};
    request.topic_data.push_back({.name = name, .partition_data = {{0, wire::Records::of_bytes(builder.finish())}}});
    return send<wire::ProduceResponse>(clients_.leader_of(name, 0), request, 12);
  }
  scratch_topic_ += clients_.random.chance(0.7);  // else the next topic has the same name
  send<wire::DeleteTopicsResponse>(any_broker(), wire::DeleteTopicsRequest{.topic_names = {name}, .timeout_ms = 1000},
                                   5, [this](const wire::DeleteTopicsResponse& response) {
                                     clients_.count(Feature::topics_deleted, response.responses.at(0).error_code == 0);
                                   });
}

void Admin::reassign(const std::string& topic, int32_t index, std::vector<int32_t> replicas) {
  if (replicas.empty()) replicas = any_replicas();
  wire::AlterPartitionReassignmentsRequest request;
  request.topics.push_back({.name = topic, .partitions = {{.partition_index = index, .replicas = replicas}}});
  send<wire::AlterPartitionReassignmentsResponse>(any_broker(), request, 0, [this](const auto& response) {
    clients_.count(Feature::reassignments, response.error_code == 0);
  });
}

void Admin::elect_preferred_leaders() {
  send<wire::ElectLeadersResponse>(any_broker(), wire::ElectLeadersRequest{.topic_partitions = std::nullopt}, 2);
}

void Admin::elect_preferred_leader(const TopicPartition& name) {
  wire::ElectLeadersRequest request;
  request.topic_partitions = {{{.topic = name.topic, .partitions = {name.index}}}};
  send<wire::ElectLeadersResponse>(any_broker(), request, 2);
}

void Admin::elect_uncleanly(int broker, const TopicPartition& name) {
  wire::ElectLeadersRequest request{.election_type = 1, .timeout_ms = 600};
  request.topic_partitions = {{{.topic = name.topic, .partitions = {name.index}}}};
  send<wire::ElectLeadersResponse>(broker, request, 2);
}

void Admin::move(int broker, const std::string& topic, int32_t index) {
  const auto directories = clients_.environment.plan.directories();
  wire::AlterReplicaLogDirsRequest request;
  request.dirs.push_back(
      {.path = directories[clients_.random.below(directories.size())], .topics = {{topic, {index}}}});
  send<wire::AlterReplicaLogDirsResponse>(broker, request, 2);
}

void Admin::change_segment_size() {
  wire::IncrementalAlterConfigsRequest request;
  for (const std::string_view topic : {events_topic, table_topic}) {
    const std::string bytes = std::to_string(1024 << clients_.random.below(4));
    request.resources.push_back(
        {topic_resource, std::string(topic), {{.name = "internal.segment.bytes", .value = bytes}}});
  }
  send<wire::IncrementalAlterConfigsResponse>(any_broker(), request, 1);
}

void Admin::configure(const std::string& topic, const std::map<std::string, std::string>& configs,
                      std::function<void()> on_success) {
  wire::IncrementalAlterConfigsRequest request;
  request.resources.push_back({topic_resource, topic, {}});
  for (const auto& [key, value] : configs) request.resources[0].configs.push_back({.name = key, .value = value});
  send<wire::IncrementalAlterConfigsResponse>(
      any_broker(), request, 1, [on_success = std::move(on_success)](const auto& response) {
        const auto& result = response.responses.at(0);
        CHECK(error_of(&result) != ErrorCode::INVALID_CONFIG, "{}", result.error_message.value_or(""));
        if (result.error_code == 0 && on_success) on_success();
      });
}

std::optional<int32_t> Admin::epoch_with_full_isr(const RecordLedger& ledger) const {
  const image::Partition& partition = *clients_.metadata.image()->topics.partition(ledger.topic, ledger.index);
  if (partition.isr().size() < partition.replicas().size()) return std::nullopt;
  return partition.partition_epoch();
}

void Admin::delete_records() {
  for (RecordLedger& ledger : ledgers_) {
    if (ledger.compacted() || clients_.random.chance(0.3)) continue;
    const int64_t offset = clients_.random.between(ledger.end_offset() / 2, ledger.end_offset());
    ledger.deletion_requested(offset);
    wire::DeleteRecordsRequest request{.timeout_ms = 1000};
    request.topics.push_back({.name = ledger.topic, .partitions = {{ledger.index, offset}}});
    send<wire::DeleteRecordsResponse>(
        clients_.leader_of(ledger.topic, ledger.index), request, 2,
        [this, &ledger, offset, epoch = epoch_with_full_isr(ledger),
         failures = clients_.environment.log_start_failures](const wire::DeleteRecordsResponse& response) {
          if (response.topics.at(0).partitions.at(0).error_code != 0) return;
          // The response does not wait for a replica that is down, and that one may lead next.
          // Nor does it wait for space for the checkpoint.
          if (epoch && epoch == epoch_with_full_isr(ledger) && failures == clients_.environment.log_start_failures)
            ledger.deletion_acknowledged(offset);
          clients_.count(Feature::records_deleted);
        });
  }
}

}  // namespace castellan::sim::cluster
