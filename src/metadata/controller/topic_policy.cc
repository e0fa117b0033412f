// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/topic_policy.h"

#include "common/config/topic_config.h"

namespace castellan::controller {

namespace {

// The brokers create these, with settings of their own.
constexpr std::string_view topics_without_bounds[] = {"__consumer_offsets", "__transaction_state",
                                                      "__share_group_state", "__remote_log_metadata"};
constexpr int64_t unlimited_retention = INT64_MAX;

// No topic's name has a comma, so one outside of braces and brackets separates the items of a list.
Result<config::TopicPattern> compile_topic_list(std::string text) {
  std::erase(text, ' ');
  int depth = 0;
  for (char& c : text) {
    if (c == '{' || c == '[') ++depth;
    else if (c == '}' || c == ']') --depth;
    else if (c == ',' && depth == 0) c = '|';
  }
  return config::TopicPattern::compile(text);
}

bool has_policy_key(const config::ConfigMap& settings) {
  constexpr std::string_view prefix = "castellan.policy.";
  const auto first = settings.lower_bound(prefix);
  return first != settings.end() && first->first.starts_with(prefix);
}

}  // namespace

struct TopicPolicy::Quantity {
  std::string_view name;
  config::IntegerKey min;
  config::IntegerKey max;
};

TopicPolicy::TopicPolicy(const config::ServerConfig& file, const config::ConfigMap& cluster) {
  if (!has_policy_key(cluster) && !has_policy_key(file.given)) return;
  server_ = file.with_dynamic(cluster, {});
  protected_topics_ = compile_topic_list(server_->values.text("castellan.policy.protected.topics"));
  exempt_topics_ = compile_topic_list(server_->values.text("castellan.policy.exempt.topics"));
}

Result<void> TopicPolicy::check_deletion(const std::string& topic) const {
  // A pattern that cannot be read protects every topic.
  if (!server_ || (protected_topics_ && !protected_topics_->matches(topic))) return {};
  constexpr config::TextKey rule = "castellan.policy.protected.topics";
  return fail(ErrorCode::POLICY_VIOLATION,
              "Topic {} is protected from deletion by {}={}. To delete it, first change or delete that setting with "
              "'castellan configs alter --broker-defaults'.",
              topic, std::string_view(rule), server_->values.text(rule));
}

bool TopicPolicy::has_bounds(const std::string& topic) const {
  return server_ && !std::ranges::contains(topics_without_bounds, topic) &&
         !(exempt_topics_ && exempt_topics_->matches(topic));
}

Result<void> TopicPolicy::check(const std::string& topic, const Quantity& quantity, std::optional<int64_t> before,
                                int64_t after) const {
  if (!has_bounds(topic)) return {};
  const auto refuse = [&](config::IntegerKey rule, std::string_view side) {
    return fail(ErrorCode::POLICY_VIOLATION,
                "The {} of topic {} would be {}, but {} allows at {} {}. Choose another value, or have the topic added "
                "to castellan.policy.exempt.topics.",
                quantity.name, topic, after == unlimited_retention ? "unlimited" : std::to_string(after),
                std::string_view(rule), side, server_->values.integer(rule));
  };
  const int64_t min = server_->values.integer(quantity.min), max = server_->values.integer(quantity.max);
  if (after < min && after < before.value_or(min)) return refuse(quantity.min, "least");
  if (max >= 0 && after > max && after > before.value_or(max)) return refuse(quantity.max, "most");
  return {};
}

Result<void> TopicPolicy::check_partitions(const std::string& topic, std::optional<int64_t> before,
                                           int64_t after) const {
  return check(topic, {"partition count", "castellan.policy.partitions.min", "castellan.policy.partitions.max"}, before,
               after);
}

Result<void> TopicPolicy::check_replication_factor(const std::string& topic, std::optional<int64_t> before,
                                                   int64_t after) const {
  return check(
      topic,
      {"replication factor", "castellan.policy.replication.factor.min", "castellan.policy.replication.factor.max"},
      before, after);
}

Result<void> TopicPolicy::check_settings(const std::string& topic, const config::ConfigMap* before,
                                         const config::ConfigMap& after) const {
  if (!has_bounds(topic)) return {};
  const config::TopicConfig to = config::topic_config(*server_, after);
  // A topic that is only compacted has no retention.
  const auto is_only_compacted = [](const config::TopicConfig& one) { return one.compact && !one.delete_; };
  if (is_only_compacted(to)) return {};
  const auto from = before != nullptr ? std::optional(config::topic_config(*server_, *before)) : std::nullopt;
  const auto check_retention = [&](std::string_view name, config::IntegerKey min, config::IntegerKey max,
                                   int64_t config::TopicConfig::* field) {
    const auto value_in = [field](const config::TopicConfig& one) {
      return one.*field < 0 || !one.delete_ ? unlimited_retention : one.*field;
    };
    return check(topic, {name, min, max},
                 from && !is_only_compacted(*from) ? std::optional(value_in(*from)) : std::nullopt, value_in(to));
  };
  TRY_VOID(check_retention("retention.ms", "castellan.policy.retention.ms.min", "castellan.policy.retention.ms.max",
                           &config::TopicConfig::retention_ms));
  return check_retention("retention.bytes", "castellan.policy.retention.bytes.min",
                         "castellan.policy.retention.bytes.max", &config::TopicConfig::retention_bytes);
}

const TopicPolicy& topic_policy(const Context& context) {
  if (!context.policy)
    context.policy = std::make_shared<TopicPolicy>(*context.settings.server, context.image.configs.of_cluster());
  return *context.policy;
}

}  // namespace castellan::controller
