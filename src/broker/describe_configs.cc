// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/describe_configs.h"

#include <algorithm>

#include "common/base/default_copies.h"
#include "common/base/parse_number.h"
#include "broker/observability/loggers.h"
#include "common/config/describe.h"
#include "replica/manager/topic_names.h"
#include "protocol/wire/messages/describe_configs_request.h"
#include "protocol/wire/messages/describe_configs_response.h"

namespace castellan::broker {

namespace {

using config::ResourceType;

Result<void> require_own_broker_id(NodeId own, const std::string& name) {
  const auto id = parse_number<int32_t>(name);
  if (!id) return fail(ErrorCode::INVALID_REQUEST, "Broker id must be an integer, but it is: {}", name);
  if (*id != own.value) return fail(ErrorCode::INVALID_REQUEST, "This is broker {}, so it cannot describe broker {}. Send the request to that broker", own, name);
  return {};
}

std::vector<config::Entry> describe_loggers(const config::Names* names) {
  std::vector<config::Entry> entries;
  for (const auto& logger : loggers()) {
    if (names && std::ranges::find(*names, logger.name) == names->end()) continue;
    config::Entry entry;
    entry.name = logger.name;
    entry.value = logger.level;
    entry.source = config::Source::DYNAMIC_BROKER_LOGGER_CONFIG;
    entries.push_back(std::move(entry));
  }
  return entries;
}

std::vector<config::Entry> describe_own(const config::ServerConfig& file, const image::Image& image, const config::DynamicSettings& dynamic,
                                        const config::Names* names) {
  auto entries = config::describe_broker(file, dynamic, names);
  const auto factor = std::ranges::find(entries, "default.replication.factor", &config::Entry::name);
  if (factor != entries.end() && factor->source == config::Source::DEFAULT_CONFIG)
    config::show_default(*factor, replication_factor_for(image.cluster.count_uncordoned()));
  return entries;
}

Result<std::vector<config::Entry>> describe(const config::ServerConfig& file, const image::Image& image, const security::Rights& rights,
                                            const config::TopicDescriber& topics, ResourceType type, const std::string& name, const config::Names* names) {
  const auto guarded = type == ResourceType::TOPIC   ? security::Resource::topic(name)
                       : type == ResourceType::GROUP ? security::Resource::group(name)
                                                     : security::Resource::cluster();
  TRY_VOID(rights.require(security::AclOperation::DESCRIBE_CONFIGS, guarded));
  const config::DynamicSettings dynamic{image.configs.of_cluster(), image.configs.of_broker(file.node_id)};
  switch (type) {
    case ResourceType::TOPIC:
      if (!store::is_valid_topic_name(name)) return fail(ErrorCode::INVALID_TOPIC_EXCEPTION, "The topic name '{}' is not valid", name);
      if (!image.topics.by_name(name)) return fail(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "The topic '{}' does not exist", name);
      return topics.describe(image.configs.of_topic(name), image.topics.by_name(name)->replication_factor(), names);
    case ResourceType::BROKER:
      if (name.empty()) return config::describe_cluster(dynamic.cluster, names);
      TRY_VOID(require_own_broker_id(file.node_id, name));
      return describe_own(file, image, dynamic, names);
    case ResourceType::BROKER_LOGGER:
      if (name.empty()) return fail(ErrorCode::INVALID_REQUEST, "The request names no broker. Give the id of the broker whose loggers you want");
      TRY_VOID(require_own_broker_id(file.node_id, name));
      return describe_loggers(names);
    case ResourceType::CLIENT_METRICS:
      if (name.empty()) return fail(ErrorCode::INVALID_REQUEST, "The request names no client metrics subscription. Give its name");
      return config::describe_client_metrics(image.configs.of({static_cast<int8_t>(type), name}), names);
    case ResourceType::GROUP:
      if (name.empty()) return fail(ErrorCode::INVALID_REQUEST, "The request names no group. Give its id");
      return config::describe_group(file, dynamic, image.configs.of_group(name), names);
    case ResourceType::UNKNOWN:
      break;
  }
  return fail(ErrorCode::INVALID_REQUEST, "Unsupported resource type: {}", static_cast<int>(type));
}

}  // namespace

wire::DescribeConfigsResponse describe_configs(const config::ServerConfig& file, const image::Image& image, const security::Rights& rights,
                                               const wire::DescribeConfigsRequest& request, int16_t version) {
  wire::DescribeConfigsResponse response;
  const config::TopicDescriber topics(file, {image.configs.of_cluster(), image.configs.of_broker(file.node_id)}, request.include_synonyms);
  for (const auto& resource : request.resources) {
    auto& result = response.results.emplace_back();
    result.resource_type = resource.resource_type;
    result.resource_name = resource.resource_name;
    result.error_message.reset();
    // No names at all is asking for all.
    const bool all = !resource.configuration_keys || resource.configuration_keys->empty();
    auto entries = describe(file, image, rights, topics, static_cast<ResourceType>(resource.resource_type), resource.resource_name,
                            all ? nullptr : &*resource.configuration_keys);
    if (!entries) {
      result.error_code = static_cast<int16_t>(entries.error().code);
      result.error_message = entries.error().message;
      continue;
    }
    result.configs.reserve(entries->size());
    for (auto& entry : *entries) {
      auto& to = result.configs.emplace_back();
      to.name = std::move(entry.name);
      to.value = std::move(entry.value);
      to.read_only = entry.read_only;
      to.config_source = static_cast<int8_t>(entry.source);
      to.is_sensitive = entry.sensitive;
      to.config_type = static_cast<int8_t>(entry.type);
      to.documentation.reset();
      if (request.include_documentation && version >= 3) to.documentation = std::string(entry.documentation);
      if (!request.include_synonyms) continue;
      for (auto& synonym : entry.synonyms) {
        auto& to_synonym = to.synonyms.emplace_back();
        to_synonym.name = std::move(synonym.name);
        to_synonym.value = std::move(synonym.value);
        to_synonym.source = static_cast<int8_t>(synonym.source);
      }
    }
  }
  return response;
}

}  // namespace castellan::broker
