// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Metadata: what the image knows of topics, as a client of this listener sees it. Unknown topics are
// created on the way when both sides allow it; the answer does not wait for that. Any reactor serves it. Creating a topic,
// and finding the isolated partitions of a broker without a lease, need reactor 0.

#include "broker/handlers/handlers.h"
#include "broker/listing.h"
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
  described.partitions.reserve(topic.partitions.size());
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

bool allows_creation(const Processor& processor, const Request& request, const wire::MetadataRequest& body) {
  return (request.version() < 4 || body.allow_auto_topic_creation) && processor.server().values.boolean("auto.create.topics.enable");
}

bool may_create_topic(const Processor& processor, const Request& request, const wire::MetadataRequest& body) {
  const auto is_unknown = [&](const auto& asked) {
    const image::Topic* topic = asked.name ? processor.image().topics.by_name(*asked.name) : nullptr;
    return asked.topic_id.is_zero() && (!topic || topic->partitions.empty());
  };
  return body.topics && std::ranges::any_of(*body.topics, is_unknown) && allows_creation(processor, request, body);
}

// One topic to a step, all from the same image: in the order of the request but each once, and the unknown ones last.
class MetadataListing final : public ListingOf<wire::MetadataResponse, &wire::MetadataResponse::topics> {
 public:
  MetadataListing(Processor& processor, RequestPtr asked, wire::MetadataRequest body)
      : ListingOf(processor, std::move(asked)), body_(std::move(body)), image_(processor.context().metadata) {
    const int16_t version = request().version();
    if (!body_.topics || (version == 0 && body_.topics->empty())) next_of_all_ = image_->topics.ids.begin();
    if (body_.topics) by_id_ = std::ranges::any_of(*body_.topics, [](const auto& topic) { return !topic.topic_id.is_zero(); });
    const auto brokers = view_.listed_brokers(processor.context().node_id);
    for (const auto* alive : brokers) {
      const auto* endpoint = alive->endpoint(view_.listener);
      response.brokers.push_back({.node_id = alive->id.value, .host = endpoint->host, .port = endpoint->port, .rack = alive->rack});
    }
    response.cluster_id = processor.broker().options().cluster_id;
    // Any broker does: it passes controller requests on, so clients spread.
    response.controller_id = brokers[processor.context().prng.below(brokers.size())]->id.value;
    if (version >= 8 && version <= 10 && body_.include_cluster_authorized_operations) {
      response.cluster_authorized_operations = rights().authorized_operations(Resource::cluster());
    }
  }

 private:
  bool step() override {
    if (next_of_all_ != std::default_sentinel) {
      const image::Topic& topic = *image_->topics.topic(next_of_all_->value);
      if (!topic.partitions.empty() && rights().has(AclOperation::DESCRIBE, Resource::topic(topic.name))) add(describe(view_, topic, versioned_));
      ++next_of_all_;
    } else if (has_more_asked()) {
      add_asked((*body_.topics)[next_asked_++]);
    } else if (!unknown_names_.empty()) {
      add_unknown(unknown_names_.extract(unknown_names_.begin()).value());
    }
    return next_of_all_ == std::default_sentinel && !has_more_asked() && unknown_names_.empty();
  }

  bool has_more_asked() const { return body_.topics && next_asked_ < body_.topics->size(); }

  void add_asked(const wire::MetadataRequest::MetadataRequestTopic& asked) {
    if (by_id_ && asked.topic_id.is_zero()) return;  // with ids in the request, names alone are not looked at
    if (!by_id_ && !asked.name) return add(refused(ErrorCode::UNKNOWN_TOPIC_ID, ""));
    if (!seen_.emplace(by_id_ ? "" : *asked.name, asked.topic_id).second) return;
    const auto* topic = by_id_ ? image_->topics.topic(TopicId{asked.topic_id}) : image_->topics.by_name(*asked.name);
    if ((topic || !by_id_) && !rights().allow(AclOperation::DESCRIBE, Resource::topic(topic ? topic->name : *asked.name))) {
      // With no more than the client has said itself.
      add(refused(ErrorCode::TOPIC_AUTHORIZATION_FAILED, by_id_ ? std::nullopt : asked.name, asked.topic_id));
      response.topics.back().is_internal = false;
    } else if (topic && !topic->partitions.empty()) {
      add(describe(view_, *topic, versioned_));
    } else if (by_id_) {
      add(refused(ErrorCode::UNKNOWN_TOPIC_ID, std::nullopt, asked.topic_id));
    } else {
      unknown_names_.insert(*asked.name);
    }
  }

  void add_unknown(const std::string& name) {
    const bool create = processor().is_reactor_0() && allows_creation(processor(), request(), body_);
    auto error = store::is_valid_topic_name(name) ? ErrorCode::UNKNOWN_TOPIC_OR_PARTITION : ErrorCode::INVALID_TOPIC_EXCEPTION;
    if (create && !rights().allow_creating(name)) error = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
    if (create && error == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) error = processor().broker().topic_creation().create_on_demand(request(), name);
    add(refused(error, name));
  }

  void add(TopicMetadata topic) {
    const bool is_visible = topic.name && topic.error_code != static_cast<int16_t>(ErrorCode::TOPIC_AUTHORIZATION_FAILED);
    if (is_visible && body_.include_topic_authorized_operations) topic.topic_authorized_operations = rights().authorized_operations(Resource::topic(*topic.name));
    response.topics.push_back(std::move(topic));
  }

  const wire::MetadataRequest body_;
  const ImagePtr image_;
  const MetadataView view_ = MetadataView::of(processor(), request().listener());
  const Versioned versioned_{request().version() == 0, request().version() >= 6};
  decltype(image::Topics::ids)::Iterator next_of_all_;
  size_t next_asked_ = 0;
  bool by_id_ = false;
  std::set<std::pair<std::string, Uuid>> seen_;
  std::set<std::string> unknown_names_;
};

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

void handle_metadata(Processor& processor, RequestPtr request, wire::MetadataRequest& body) {
  if (body.topics && request->version() < 12) {
    const auto bad = [](const auto& topic) { return !topic.name || !topic.topic_id.is_zero(); };
    if (std::ranges::any_of(*body.topics, bad)) return refuse_ids(*request, body);
  }
  if (!processor.is_reactor_0() && (!processor.lease_is_held() || may_create_topic(processor, *request, body))) {
    return handle_on_reactor_0(processor, std::move(request), std::move(body), handle_metadata);
  }
  if (MetadataView{processor.image(), request->listener()}.listed_brokers(processor.context().node_id).empty()) {
    return request->close(std::string(no_broker_to_list));
  }
  Listing::start(std::make_shared<MetadataListing>(processor, std::move(request), std::move(body)));
}

}  // namespace castellan::broker
