// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "client/admin/topics.h"

#include <set>

#include "protocol/wire/messages/delete_topics_request.h"
#include "protocol/wire/messages/delete_topics_response.h"
#include "protocol/wire/messages/describe_topic_partitions_request.h"
#include "protocol/wire/messages/describe_topic_partitions_response.h"
#include "protocol/wire/messages/list_partition_reassignments_request.h"
#include "protocol/wire/messages/list_partition_reassignments_response.h"
#include "protocol/wire/messages/metadata_request.h"
#include "protocol/wire/messages/metadata_response.h"

namespace castellan::client::admin {
namespace {

template <class Described>
Topic& topic_in(Topics& topics, const Described& topic) {
  const std::string name = topic.name.value_or("");
  const auto [entry, first] =
      topics.by_name.try_emplace(name, Topic{name, topic.topic_id, topic.is_internal, topic.error_code});
  if (first) topics.names.push_back(name);
  return entry->second;
}

Result<Topics> ask_topics(Admin& admin, std::string_view call, const Route& route,
                          const wire::MetadataRequest& request) {
  TRY(const auto metadata, admin.ask<wire::MetadataResponse>(call, route, request));
  Topics topics;
  for (const auto& described : metadata.topics) {
    Topic& topic = topic_in(topics, described);
    for (const auto& one : described.partitions) {
      topic.partitions[one.partition_index] = {one.partition_index, one.leader_id, one.replica_nodes, one.isr_nodes};
    }
  }
  return topics;
}

}  // namespace

const PartitionState* Topics::find(const Partition& partition) const {
  const auto topic = by_name.find(partition.topic);
  if (topic == by_name.end()) return nullptr;
  const auto found = topic->second.partitions.find(partition.index);
  return found == topic->second.partitions.end() ? nullptr : &found->second;
}

Partitions Topics::partitions_of(const std::string& name) const {
  Partitions partitions;
  if (!by_name.contains(name)) return partitions;
  for (const auto& [index, state] : by_name.at(name).partitions) partitions.push_back({name, index});
  return partitions;
}

Result<void> Topics::outcome_of(const std::string& name) const {
  return by_name.contains(name) ? outcome(by_name.at(name).error_code) : failure(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
}

Result<void> Topics::all_found() const {
  for (const std::string& name : names) TRY_VOID(outcome_of(name));
  return {};
}

Names topics_of(const Partitions& partitions) {
  std::set<std::string> names;
  for (const Partition& partition : partitions) names.insert(partition.topic);
  return {names.begin(), names.end()};
}

Result<Topics> all_topics(Admin& admin) {
  return ask_topics(admin, "listTopics", Route::broker(), {.topics = std::nullopt});
}

Result<Topics> some_topics(Admin& admin, const Names& names, const Route& route) {
  if (names.empty()) return Topics();
  wire::MetadataRequest request{.allow_auto_topic_creation = false};
  request.topics.emplace();
  for (const std::string& name : names) request.topics->push_back({.name = name});
  return ask_topics(admin, "listNodes", route, request);
}

Result<Topics> describe_topics(Admin& admin, const Names& names, int32_t page) {
  Topics topics;
  wire::DescribeTopicPartitionsRequest request{.response_partition_limit = page};
  for (const std::string& name : names) request.topics.push_back({name});
  while (!request.topics.empty()) {
    const auto response =
        admin.ask<wire::DescribeTopicPartitionsResponse>("describeTopicPartitions", Route::broker(), request);
    if (!response && response.error().code == ErrorCode::UNSUPPORTED_VERSION) return some_topics(admin, names);
    if (!response) return unexpected(response.error());
    for (const auto& described : response->topics) {
      Topic& topic = topic_in(topics, described);
      for (const auto& one : described.partitions) {
        topic.partitions[one.partition_index] = {one.partition_index,
                                                 one.leader_id,
                                                 one.replica_nodes,
                                                 one.isr_nodes,
                                                 one.eligible_leader_replicas.value_or(Ids()),
                                                 one.last_known_elr.value_or(Ids())};
      }
    }
    if (!response->next_cursor) break;
    const wire::DescribeTopicPartitionsRequest::Cursor next{response->next_cursor->topic_name,
                                                            response->next_cursor->partition_index};
    if (request.cursor == next)
      return fail(ErrorCode::INVALID_REQUEST, "no progress with {} partitions per response", page);
    request.cursor = next;
    std::erase_if(request.topics, [&](const auto& topic) { return topic.name < next.topic_name; });
  }
  return topics;
}

Result<void> delete_topics(Admin& admin, const Names& names) {
  if (names.empty()) return {};
  const wire::DeleteTopicsRequest request{.topic_names = names, .timeout_ms = admin.timeout_ms()};
  TRY(const auto response,
      admin.ask<wire::DeleteTopicsResponse>("deleteTopics", Route::broker(), request,
                                            [](const auto& response) { return first_code(response.responses); }));
  TRY_VOID(each_outcome(response.responses));
  until_topics_known(admin, names, [](const Topic& topic) { return topic.partitions.empty(); });
  return {};
}

void until_topics_known(Admin& admin, const Names& names, const std::function<bool(const Topic&)>& shows) {
  if (names.empty()) return;
  admin.until_known([&](const Route& broker) -> Result<bool> {
    TRY(const Topics topics, some_topics(admin, names, broker));
    for (const auto& [name, topic] : topics.by_name) {
      if (topic.error_code != static_cast<int16_t>(ErrorCode::TOPIC_AUTHORIZATION_FAILED) && !shows(topic))
        return false;
    }
    return true;
  });
}

Result<Reassignments> list_reassignments(Admin& admin) {
  const wire::ListPartitionReassignmentsRequest request{.timeout_ms = admin.timeout_ms()};
  TRY(const auto response, admin.ask<wire::ListPartitionReassignmentsResponse>("listPartitionReassignments",
                                                                               Route::controller(), request, top_code));
  TRY_VOID(outcome(response.error_code, response.error_message));
  Reassignments all;
  for (const auto& topic : response.topics) {
    for (const auto& one : topic.partitions)
      all[{topic.name, one.partition_index}] = {one.replicas, one.adding_replicas, one.removing_replicas};
  }
  return all;
}

}  // namespace castellan::client::admin
