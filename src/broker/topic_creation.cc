// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/topic_creation.h"

#include <spdlog/spdlog.h>

#include "broker/broker.h"
#include "broker/state_limit.h"
#include "replica/manager/topic_names.h"
#include "protocol/wire/messages/create_topics_response.h"

namespace castellan::broker {

namespace {

constexpr int16_t create_topics_version = 7;
// Each is a request that waits for the controller. A further topic is created when its client asks again.
constexpr size_t creations_max = 1000;
using Topic = TopicCreation::Topic;

void set(Topic& topic, std::string name, std::string value) {
  auto& setting = topic.configs.emplace_back();
  setting.name = std::move(name);
  setting.value = std::move(value);
}

Topic offsets_settings(const config::Values& values) {
  Topic topic;
  topic.num_partitions = static_cast<int32_t>(values.integer("offsets.topic.num.partitions"));
  topic.replication_factor = static_cast<int16_t>(values.integer("offsets.topic.replication.factor"));
  set(topic, "cleanup.policy", "compact");
  set(topic, "compression.type", "producer");
  set(topic, "segment.bytes", std::to_string(values.integer("offsets.topic.segment.bytes")));
  return topic;
}

Topic transactions_settings(const config::Values& values) {
  Topic topic;
  topic.num_partitions = static_cast<int32_t>(values.integer("transaction.state.log.num.partitions"));
  topic.replication_factor = static_cast<int16_t>(values.integer("transaction.state.log.replication.factor"));
  set(topic, "cleanup.policy", "compact");
  set(topic, "compression.type", "uncompressed");
  set(topic, "min.insync.replicas", std::to_string(values.integer("transaction.state.log.min.isr")));
  set(topic, "segment.bytes", std::to_string(values.integer("transaction.state.log.segment.bytes")));
  set(topic, "unclean.leader.election.enable", "false");
  return topic;
}

Topic share_state_settings(const config::Values& values) {
  Topic topic;
  topic.num_partitions = static_cast<int32_t>(values.integer("share.coordinator.state.topic.num.partitions"));
  topic.replication_factor = static_cast<int16_t>(values.integer("share.coordinator.state.topic.replication.factor"));
  set(topic, "cleanup.policy", "delete");
  set(topic, "compression.type", "producer");
  set(topic, "min.insync.replicas", std::to_string(values.integer("share.coordinator.state.topic.min.isr")));
  set(topic, "retention.ms", "-1");
  set(topic, "segment.bytes", std::to_string(values.integer("share.coordinator.state.topic.segment.bytes")));
  return topic;
}

// -1 leaves the number to the controller's own settings; a broker whose file names one says so.
Topic ordinary_settings(const config::ServerConfig& server) {
  Topic topic;
  topic.num_partitions = server.given.contains("num.partitions") ? static_cast<int32_t>(server.values.integer("num.partitions")) : -1;
  topic.replication_factor = server.given.contains("default.replication.factor")
                                 ? static_cast<int16_t>(server.values.integer("default.replication.factor"))
                                 : int16_t{-1};
  return topic;
}

Topic settings_of(const std::string& name, const config::ServerConfig& server) {
  if (name == store::offsets_topic) return offsets_settings(server.values);
  if (name == store::transactions_topic) return transactions_settings(server.values);
  if (name == store::share_state_topic) return share_state_settings(server.values);
  return ordinary_settings(server);
}

// What an operator of fewer brokers than replicas has to change.
std::string replication_setting_of(const std::string& name) {
  const std::string_view key = name == store::offsets_topic        ? "offsets.topic.replication.factor"
                               : name == store::transactions_topic ? "transaction.state.log.replication.factor"
                               : name == store::share_state_topic  ? "share.coordinator.state.topic.replication.factor"
                                                                   : "default.replication.factor";
  return fmt::format(". Set {} to the number of brokers at most, or start more of them", key);
}

}  // namespace

// A client asks again every moment; the operator reads it once, and now and then.
void TopicCreation::complain(const std::string& name, std::string why) {
  constexpr std::chrono::minutes pause{10};
  constexpr size_t remembered = 1000;
  const auto now = broker_.now().monotonic;
  const auto told = complaints_.find(name);
  if (told != complaints_.end() && told->second.why == why && now < told->second.logged + pause) {
    told->second.failed = now;
    return;
  }
  spdlog::warn("topic {} is not created on demand: {}", name, why);
  if (complaints_.size() >= remembered) complaints_.clear();
  complaints_[name] = {std::move(why), now, now};
}

ErrorCode TopicCreation::create_on_demand(const Request& client, const std::string& name) {
  if (!store::is_valid_topic_name(name)) return ErrorCode::INVALID_TOPIC_EXCEPTION;
  if (const StateLimit* limit = broker_.reached_state_limit(); limit && !store::is_internal_topic(name)) {
    limit->refuse(client, "topics and partitions");
    return ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;  // Clients expect no other error for a topic that is missing.
  }
  // The brokers create that topic with its own settings.
  if (name != store::remote_log_metadata_topic && under_way_.size() < creations_max) create_named(&client, name);
  return ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
}

void TopicCreation::create_named(const Request* client, const std::string& name) {
  if (under_way_.contains(name)) return;
  Topic topic = settings_of(name, broker_.server());
  topic.name = name;
  create(client, {std::move(topic)});
}

std::string TopicCreation::create_internal(const Request& client, std::vector<Topic> topics, Duration pause) {
  constexpr int64_t partitions_at_once = 5'000;  // a controller refuses a request for very many; the rest come with the next heartbeat
  std::string failures;
  std::vector<Topic> due;
  int64_t partitions = 0;
  for (Topic& topic : topics) {
    if (const auto last = complaints_.find(topic.name); last != complaints_.end()) {
      if (failures.size() < 1'000) failures += fmt::format("{}{} ({})", failures.empty() ? "" : ", ", topic.name, last->second.why);
      if (broker_.now().monotonic < last->second.failed + pause) continue;
    }
    if (under_way_.contains(topic.name) || under_way_.size() >= creations_max) continue;
    partitions += topic.num_partitions;
    if (due.empty() || partitions <= partitions_at_once) due.push_back(std::move(topic));
  }
  if (!due.empty()) create(&client, std::move(due));
  return failures;
}

void TopicCreation::create(const Request* client, std::vector<Topic> topics) {
  std::vector<std::string> names;
  for (const Topic& topic : topics) names.push_back(topic.name);
  under_way_.insert(names.begin(), names.end());
  wire::CreateTopicsRequest body;
  body.timeout_ms = static_cast<int32_t>(broker_.server().values.integer("request.timeout.ms"));
  body.topics = std::move(topics);
  io::ControllerRequest how{.after_metadata = true};
  if (client) {
    how.principal = client->principal();
    how.client_host = client->client_host();
    how.client_id = client->start().client_id;
    how.by_token = client->by_token();
  }
  auto answered = [this, names = std::move(names)](const Result<wire::CreateTopicsResponse>& response) {
    for (const std::string& name : names) {
      under_way_.erase(name);
      if (!response) complain(name, response.error().message);
    }
    if (!response) return;
    for (const auto& topic : response->topics) {
      const auto error = static_cast<ErrorCode>(topic.error_code);
      const auto setting = error == ErrorCode::INVALID_REPLICATION_FACTOR ? replication_setting_of(topic.name) : "";
      if (error == ErrorCode::NONE || error == ErrorCode::TOPIC_ALREADY_EXISTS) complaints_.erase(topic.name);
      else complain(topic.name, fmt::format("{}: {}{}", error_name(error), topic.error_message.value_or(""), setting));
    }
  };
  broker_.context().controller.ask<wire::CreateTopicsResponse>(body, create_topics_version, std::move(answered), std::move(how));
}

}  // namespace castellan::broker
