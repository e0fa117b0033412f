// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/catalog_protection.h"

#include "common/config/topic_config.h"

namespace castellan::controller {
namespace {

constexpr std::string_view catalog_topic = "__remote_log_metadata";

int64_t or_unlimited(int64_t retention) { return retention < 0 ? INT64_MAX : retention; }

// Nothing if no topic is tiered.
std::optional<int64_t> longest_tiered_retention_ms(const Context& context) {
  std::optional<int64_t> longest;
  for (const auto& [name, id] : context.image.topics.ids) {
    const config::ConfigMap& settings = context.image.configs.of_topic(name);
    if (name == catalog_topic || !settings.contains("remote.storage.enable")) continue;
    const config::TopicConfig topic = config::topic_config(*context.settings.server, settings);
    if (topic.remote.is_enabled) longest = std::max(longest.value_or(0), or_unlimited(topic.retention_ms));
  }
  return longest;
}

// A broker applies no default retention to the catalog.
config::TopicConfig catalog_config(const Context& context, config::ConfigMap settings) {
  settings.insert({{"retention.ms", "-1"}, {"retention.bytes", "-1"}});
  return config::topic_config(*context.settings.server, settings);
}

}  // namespace

Result<void> check_catalog_deletion(const Context& context, std::string_view topic) {
  if (topic != catalog_topic || !longest_tiered_retention_ms(context)) return {};
  return fail(ErrorCode::POLICY_VIOLATION,
              "{} lists the remote segments of the topics with remote.storage.enable=true. First delete those topics, "
              "or disable their tiered storage.",
              topic);
}

Result<void> check_catalog_settings(const Context& context, std::string_view topic, const config::ConfigMap& before,
                                    const config::ConfigMap& after) {
  const auto needed_ms = topic == catalog_topic ? longest_tiered_retention_ms(context) : std::nullopt;
  if (!needed_ms) return {};
  const auto refuse = [&](std::string_view key, const auto& value, std::string_view remedy) {
    return fail(ErrorCode::INVALID_CONFIG, "With {}={}, {} could lose the records of remote segments. Use {}.", key,
                value, topic, remedy);
  };
  const config::TopicConfig from = catalog_config(context, before), to = catalog_config(context, after);
  if (to.compact && !from.compact) return refuse("cleanup.policy", "compact", "delete");
  if (or_unlimited(to.retention_bytes) < or_unlimited(from.retention_bytes))
    return refuse("retention.bytes", to.retention_bytes, "-1");
  if (or_unlimited(to.retention_ms) < std::min(*needed_ms, or_unlimited(from.retention_ms)))
    return refuse("retention.ms", to.retention_ms, "-1, or more than the retention of every tiered topic");
  return {};
}

}  // namespace castellan::controller
