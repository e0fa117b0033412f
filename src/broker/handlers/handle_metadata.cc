// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Metadata: what the image knows of topics, as a client of this listener sees it. Unknown topics are
// created on the way when both sides allow it; the answer does not wait for that.

#include "broker/broker.h"
#include "broker/handlers/handlers.h"
#include "broker/metadata_view.h"
#include "broker/topic_creation.h"
#include "replica/manager/topic_names.h"
#include "protocol/wire/messages/metadata_request.h"
#include "protocol/wire/messages/metadata_response.h"

namespace castellan::broker {

namespace {

using PartitionMetadata = wire::MetadataResponse::MetadataResponsePartition;
using TopicMetadata = wire::MetadataResponse::MetadataResponseTopic;

struct Versioned {
  bool hides_missing_replicas;       // v0 knows no offline replicas: it leaves them out and says so by an error
  bool knows_listener_not_found;     // v6
};

std::vector<int32_t> maybe_alive(const MetadataView& view, std::span<const NodeId> replicas, bool only_alive) {
  if (!only_alive) return to_numbers(replicas);
  std::vector<int32_t> numbers;
  for (const NodeId replica : replicas) {
    if (view.alive(replica)) numbers.push_back(replica.value);
  }
  return numbers;
}

PartitionMetadata describe(const MetadataView& view, const image::Topic& topic, int32_t index, const image::Partition& partition, Versioned versioned) {
  PartitionMetadata described;
  described.partition_index = index;
  described.leader_epoch = partition.leader_epoch().value;
  described.replica_nodes = maybe_alive(view, partition.replicas(), versioned.hides_missing_replicas);
  described.isr_nodes = maybe_alive(view, partition.isr(), versioned.hides_missing_replicas);
  described.offline_replicas = view.offline_replicas(partition);
  ErrorCode error = ErrorCode::NONE;
  const NodeId leader = view.leader(topic, index, partition);
  if (!view.endpoint(leader)) {
    const bool registered = view.image.cluster.broker(leader);
    error = registered && versioned.knows_listener_not_found ? ErrorCode::LISTENER_NOT_FOUND : ErrorCode::LEADER_NOT_AVAILABLE;
    described.leader_id = -1;
  } else {
    described.leader_id = leader.value;
    if (described.replica_nodes.size() < partition.replicas().size() || described.isr_nodes.size() < partition.isr().size()) {
      error = ErrorCode::REPLICA_NOT_AVAILABLE;
    }
  }
  described.error_code = static_cast<int16_t>(error);
  return described;
}

TopicMetadata describe(const MetadataView& view, const image::Topic& topic, Versioned versioned) {
  TopicMetadata described;
  described.name = topic.name;
  described.topic_id = topic.id.value;
  described.is_internal = store::is_internal_topic(topic.name);
  for (const auto& [index, partition] : topic.partitions) described.partitions.push_back(describe(view, topic, index, partition, versioned));
  return described;
}

TopicMetadata refused(ErrorCode error, std::optional<std::string> name, Uuid id = {}) {
  TopicMetadata topic;
  topic.error_code = static_cast<int16_t>(error);
  topic.name = std::move(name);
  topic.topic_id = id;
  topic.is_internal = topic.name && store::is_internal_topic(*topic.name);
  return topic;
}

// The topics of the answer, in the order of the request but each once.
void describe_topics(Broker& broker, Request& request, wire::MetadataRequest& body, const MetadataView& view, wire::MetadataResponse& response) {
  const Versioned versioned{request.version() == 0, request.version() >= 6};
  const Rights rights = broker.rights(request);
  const bool all = !body.topics || (request.version() == 0 && body.topics->empty());
  if (all) {
    for (const auto& [name, id] : view.image.topics.ids) {
      if (!rights.has(AclOperation::DESCRIBE, Resource::topic(name))) continue;
      const auto* topic = view.image.topics.topic(id);
      if (!topic->partitions.empty()) response.topics.push_back(describe(view, *topic, versioned));
    }
    return;
  }
  bool by_id = false;
  for (const auto& topic : *body.topics) by_id |= !topic.topic_id.is_zero();
  std::set<std::string> unknown_names;
  std::set<std::pair<std::string, Uuid>> seen;
  for (const auto& asked : *body.topics) {
    if (by_id && asked.topic_id.is_zero()) continue;  // with ids in the request, names alone are not looked at
    if (!by_id && !asked.name) {
      response.topics.push_back(refused(ErrorCode::UNKNOWN_TOPIC_ID, ""));
      continue;
    }
    if (!seen.emplace(by_id ? "" : *asked.name, asked.topic_id).second) continue;
    const auto* topic = by_id ? view.image.topics.topic(TopicId{asked.topic_id}) : view.image.topics.by_name(*asked.name);
    if ((topic || !by_id) && !rights.allow(AclOperation::DESCRIBE, Resource::topic(topic ? topic->name : *asked.name))) {
      // With no more than the client has said itself.
      response.topics.push_back(refused(ErrorCode::TOPIC_AUTHORIZATION_FAILED, by_id ? std::nullopt : asked.name, asked.topic_id));
      response.topics.back().is_internal = false;
    } else if (topic && !topic->partitions.empty()) {
      response.topics.push_back(describe(view, *topic, versioned));
    } else if (by_id) {
      response.topics.push_back(refused(ErrorCode::UNKNOWN_TOPIC_ID, std::nullopt, asked.topic_id));
    } else {
      unknown_names.insert(*asked.name);
    }
  }
  const bool create = broker.server().values.boolean("auto.create.topics.enable") && (request.version() < 4 || body.allow_auto_topic_creation);
  for (const auto& name : unknown_names) {
    auto error = store::is_valid_topic_name(name) ? ErrorCode::UNKNOWN_TOPIC_OR_PARTITION : ErrorCode::INVALID_TOPIC_EXCEPTION;
    if (create && !rights.allow_creating(name)) error = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
    if (create && error == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) error = broker.topic_creation().create_on_demand(request, name);
    response.topics.push_back(refused(error, name));
  }
}

// Ids came with version 10 in answers, with version 12 in requests (KIP-516): one of them refuses a whole older request.
void refuse_ids(Request& request, const wire::MetadataRequest& body) {
  wire::MetadataResponse response;
  response.cluster_id.reset();
  response.controller_id = -1;
  for (const auto& topic : *body.topics) {
    response.topics.push_back(refused(ErrorCode::INVALID_REQUEST, topic.name.value_or(""), topic.topic_id));
    response.topics.back().is_internal = false;
  }
  reply(request, response);
}

}  // namespace

void handle_metadata(Broker& broker, RequestPtr request, wire::MetadataRequest& body) {
  if (body.topics && request->version() < 12) {
    const auto bad = [](const auto& topic) { return !topic.name || !topic.topic_id.is_zero(); };
    if (std::ranges::any_of(*body.topics, bad)) return refuse_ids(*request, body);
  }
  const auto view = MetadataView::of(broker, request->listener());
  const int16_t version = request->version();
  wire::MetadataResponse response;
  const auto brokers = view.alive_brokers();
  for (const auto* alive : brokers) {
    const auto* endpoint = alive->endpoint(view.listener);
    response.brokers.push_back({.node_id = alive->id.value, .host = endpoint->host, .port = endpoint->port, .rack = alive->rack});
  }
  response.cluster_id = broker.options().cluster_id;
  // Any broker does: it passes controller requests on, so clients spread.
  response.controller_id = brokers.empty() ? -1 : brokers[broker.prng().below(brokers.size())]->id.value;
  describe_topics(broker, *request, body, view, response);
  if (version >= 8 && version <= 10 && body.include_cluster_authorized_operations) {
    response.cluster_authorized_operations = broker.rights(*request).authorized_operations(Resource::cluster());
  }
  if (version >= 8 && body.include_topic_authorized_operations) {
    for (auto& topic : response.topics) {
      if (!topic.name || topic.error_code == static_cast<int16_t>(ErrorCode::TOPIC_AUTHORIZATION_FAILED)) continue;
      topic.topic_authorized_operations = broker.rights(*request).authorized_operations(Resource::topic(*topic.name));
    }
  }
  reply(*request, response);
}

}  // namespace castellan::broker
