// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/remote_storage.h"

#include "common/config/loggable_key.h"
#include "common/config/remote_storage_checks.h"
#include "remote/stores/make_store.h"
#include "remote/stores/properties.h"

namespace castellan::node {
namespace {

std::map<std::string, std::string> keys_below(const config::ConfigMap& given, const std::string& prefix) {
  std::map<std::string, std::string> below;
  for (const auto& [key, value] : given) {
    if (key.starts_with(prefix)) below[key.substr(prefix.size())] = value;
  }
  return below;
}

Result<tier::MetadataTopicSettings> metadata_topic_settings(const config::ServerConfig& config,
                                                            std::vector<std::string>& warnings) {
  const std::string prefix = config.values.text("remote.log.metadata.manager.impl.prefix");
  const auto given = keys_below(config.given, prefix);
  stores::Properties properties(given, prefix);
  const std::string topic = "remote.log.metadata.topic.";
  TRY(const auto partitions, properties.integer(topic + "num.partitions", 1, INT32_MAX));
  TRY(const auto replicas, properties.integer(topic + "replication.factor", 1, INT16_MAX));
  TRY(const auto min_isr, properties.integer(topic + "min.isr", 1, INT16_MAX));
  TRY(const auto retention, properties.integer(topic + "retention.ms", -1, INT64_MAX));
  tier::MetadataTopicSettings settings;
  settings.partitions = static_cast<int32_t>(partitions.value_or(settings.partitions));
  settings.replication_factor = static_cast<int16_t>(replicas.value_or(settings.replication_factor));
  settings.min_isr = static_cast<int32_t>(min_isr.value_or(settings.min_isr));
  settings.retention_ms = retention.value_or(settings.retention_ms);
  if (settings.retention_ms != -1) {
    warnings.push_back(fmt::format("{}={}: remote segments are lost when their records expire. Set it to -1",
                                   properties.name_of(topic + "retention.ms"), settings.retention_ms));
  }
  for (const std::string& key : properties.unused()) {
    warnings.push_back(fmt::format("{} is ignored. Brokers reach __remote_log_metadata by the inter-broker listener",
                                   config::loggable_key(key)));
  }
  return settings;
}

}  // namespace

Result<std::shared_ptr<tier::Settings>> open_remote_storage(const config::ServerConfig& config, io::FileSystem& files,
                                                            std::vector<std::string>& warnings) {
  // A controller only validates the settings of topics.
  if (!config.is_broker || !config.values.boolean("remote.log.storage.system.enable")) return nullptr;
  TRY_VOID(config::check_remote_classes(config.given));
  const std::string prefix = config.values.text("remote.log.storage.manager.impl.prefix");
  auto settings = std::make_shared<tier::Settings>();
  TRY(settings->metadata, metadata_topic_settings(config, warnings));
  TRY(settings->objects, objects::parse_settings(keys_below(config.given, prefix), files, warnings));
  TRY(settings->store,
      stores::make_store(keys_below(config.given, prefix + "storage."), settings->objects.key_prefix, files, warnings));
  return settings;
}

}  // namespace castellan::node
