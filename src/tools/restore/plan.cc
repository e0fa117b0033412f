// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/restore/plan.h"

#include <set>

#include "metadata/controller/topics.h"
#include "tools/json.h"

namespace castellan::cli::restore {
namespace {

constexpr int32_t plan_version = 1;
constexpr int64_t max_plan_partitions = 1 << 21;

Result<Plan::Topic> parse_plan_topic(const JsonNode& json) {
  Plan::Topic topic;
  TRY(topic.name, json.string_at("name"));
  TRY(const std::string id, json.string_at("id"));
  topic.id = TopicId(Uuid::parse(id).value_or(Uuid{}));
  TRY(topic.partitions, json.int_at("partitions"));
  TRY(topic.leader_epoch, json.int_at("leaderEpoch"));
  TRY(const JsonNode* configs, json.at("configs", JsonNode::Kind::object));
  for (const JsonNode& config : configs->children) {
    TRY_VOID(config.expect(JsonNode::Kind::string));
    topic.configs[config.name] = config.text;
  }
  return topic;
}

}  // namespace

std::string plan_text(const Plan& plan) {
  Json topics = Json::array();
  for (const Plan::Topic& topic : plan.topics) {
    Json configs = Json::object();
    for (const auto& [key, value] : topic.configs) configs.set(key, value);
    topics.add(Json::object()
                   .set("name", topic.name)
                   .set("id", topic.id.value.text())
                   .set("partitions", topic.partitions)
                   .set("leaderEpoch", topic.leader_epoch)
                   .set("configs", configs));
  }
  Json json = Json::object();
  json.set("version", plan_version).set("clusterId", plan.cluster_id).set("restoredBroker", plan.restored_broker);
  json.set("brokers", plan.brokers).set("nextProducerId", plan.next_producer_id).set("topics", topics);
  return json.text() + "\n";
}

Result<Plan> parse_plan(std::string_view text) {
  TRY(const JsonNode json, JsonNode::parse(text));
  TRY(const int32_t version, json.int_at("version"));
  if (version != plan_version) return fail(ErrorCode::INVALID_REQUEST, "the version {} is unknown", version);
  Plan plan;
  TRY(plan.cluster_id, json.string_at("clusterId"));
  TRY(plan.restored_broker, json.int_at("restoredBroker"));
  TRY(plan.next_producer_id, json.long_at("nextProducerId"));
  TRY(const JsonNode* brokers, json.at("brokers", JsonNode::Kind::array));
  for (const JsonNode& broker : brokers->children) {
    TRY(plan.brokers.emplace_back(), broker.as_int());
  }
  TRY(const JsonNode* topics, json.at("topics", JsonNode::Kind::array));
  for (const JsonNode& topic : topics->children) {
    TRY(plan.topics.emplace_back(), parse_plan_topic(topic));
  }
  TRY_VOID(check_plan(plan));
  return plan;
}

Result<void> check_plan(const Plan& plan) {
  const std::set<int32_t> brokers(plan.brokers.begin(), plan.brokers.end());
  if (!brokers.contains(plan.restored_broker) || brokers.size() != plan.brokers.size() || *brokers.begin() < 0) {
    return fail(ErrorCode::INVALID_REQUEST, "the broker list {} must have distinct node ids, among them {}",
                fmt::join(plan.brokers, ","), plan.restored_broker);
  }
  if (plan.next_producer_id < 0) return fail(ErrorCode::INVALID_REQUEST, "the next producer id is negative");
  std::set<std::string> names;
  std::set<TopicId> ids;
  int64_t partitions = 0;
  for (const Plan::Topic& topic : plan.topics) {
    TRY_VOID(controller::validate_topic_name(topic.name));
    if (topic.id.value.is_reserved() || topic.partitions < 1 || topic.leader_epoch < 0 ||
        topic.leader_epoch == INT32_MAX) {
      return fail(ErrorCode::INVALID_REQUEST, "topic {} has an invalid id, partition count or leader epoch",
                  topic.name);
    }
    if (!names.insert(topic.name).second || !ids.insert(topic.id).second)
      return fail(ErrorCode::INVALID_REQUEST, "the name or the id of topic {} occurs twice", topic.name);
    partitions += topic.partitions;
  }
  if (partitions > max_plan_partitions)
    return fail(ErrorCode::INVALID_REQUEST, "{} partitions are too many; restore fewer topics", partitions);
  return {};
}

}  // namespace castellan::cli::restore
