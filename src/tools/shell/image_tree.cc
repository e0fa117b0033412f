// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/shell/image_tree.h"

#include <ctime>

#include "common/base/parse_number.h"
#include "tools/dump_log/json_text.h"
#include "tools/shell/registration_text.h"
#include "tools/version.h"
#include "common/config/alter.h"

namespace castellan::cli {
namespace {

using image::Image;

// A directory over a map of the image: the names of its keys, and the node of an entry.
template <class Map, class Name>
ShellNode map_directory(const Map& map, Name name_of, ShellNode::Child child) {
  return ShellNode::directory(
      [&map, name_of] {
        std::vector<std::string> names;
        for (const auto& [key, value] : map) names.push_back(name_of(key));
        return names;
      },
      std::move(child));
}

std::optional<ShellNode> text_of(const auto* found, const auto& text) {
  return found ? std::optional(ShellNode::text(text(*found))) : std::nullopt;
}

template <class Id>
std::string uuid_text(const Id& id) { return id.value.text(); }

// "2026-08-01T00:00:00.25Z[UTC]"
std::string zoned_time(WallTime time) {
  const std::time_t seconds = time.milliseconds / 1000 - (time.milliseconds % 1000 < 0);
  std::string fraction = fmt::format(".{:03}", time.milliseconds - seconds * 1000);
  while (fraction.ends_with('0')) fraction.pop_back();
  if (fraction == ".") fraction.clear();
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  char text[32];
  std::strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", &parts);
  return fmt::format("{}{}Z[UTC]", text, fraction);
}

ShellNode features(const Image& image) {
  const auto& version = image.features.metadata_version;
  std::map<std::string, ShellNode> children;
  children.emplace("metadataVersion", ShellNode::text(version ? fmt::format("Optional[{}]", version->name()) : "Optional.empty"));
  for (const auto& [name, level] : image.features.levels) children.emplace("finalized_" + name, ShellNode::text(std::to_string(level)));
  return ShellNode::directory(std::move(children));
}

template <class Registrations>
ShellNode registrations(const Registrations& nodes) {
  return map_directory(
      nodes, [](NodeId id) { return std::to_string(id.value); },
      [&nodes](const std::string& name) {
        const auto id = parse_number<int32_t>(name);
        return text_of(id ? nodes.find(NodeId{*id}) : nullptr, [](const auto& node) { return registration_text(node); });
      });
}

ShellNode topic_node(const image::Topic& topic) {
  return ShellNode::directory(
      [&topic] {
        std::vector<std::string> names{"name", "id"};
        for (const auto& [index, partition] : topic.partitions) names.push_back(std::to_string(index));
        return names;
      },
      [&topic](const std::string& name) -> std::optional<ShellNode> {
        if (name == "name") return ShellNode::text(topic.name);
        if (name == "id") return ShellNode::text(topic.id.value.text());
        const auto index = parse_number<int32_t>(name);
        return text_of(index ? topic.partition(*index) : nullptr, [](const image::Partition& partition) { return registration_text(partition); });
      });
}

ShellNode topics(const Image& image) {
  const auto node = [](const image::Topic* topic) { return topic ? std::optional(topic_node(*topic)) : std::nullopt; };
  return ShellNode::directory({{"byName", map_directory(
                                              image.topics.ids, [](const std::string& name) { return name; },
                                              [&image, node](const std::string& name) { return node(image.topics.by_name(name)); })},
                               {"byId", map_directory(image.topics.by_id, uuid_text<TopicId>, [&image, node](const std::string& name) {
                                  const auto id = Uuid::parse(name);
                                  return node(id ? image.topics.topic(TopicId{*id}) : nullptr);
                                })}});
}

std::string resource_text(const image::ConfigResource& resource) {
  const auto type = static_cast<config::ResourceType>(resource.type);
  std::string_view name = type == config::ResourceType::TOPIC            ? "TOPIC"
                          : type == config::ResourceType::BROKER         ? "BROKER"
                          : type == config::ResourceType::GROUP          ? "GROUP"
                          : type == config::ResourceType::CLIENT_METRICS ? "CLIENT_METRICS"
                                                                         : "UNKNOWN";
  return resource.name.empty() ? std::string(name) : fmt::format("{}:{}", name, resource.name);
}

// A directory whose names cannot be turned back into keys. The first lookup builds an index of the names.
template <class Map, class Name, class Node>
ShellNode indexed(const Map& map, Name name_of, Node node) {
  const auto index = std::make_shared<std::map<std::string, std::function<ShellNode()>>>();
  return map_directory(map, name_of, [&map, name_of, node, index](const std::string& name) -> std::optional<ShellNode> {
    if (index->empty()) {
      for (const auto& [key, value] : map) index->emplace(name_of(key), [node, key = &key, value = &value] { return node(*key, *value); });
    }
    const auto found = index->find(name);
    return found == index->end() ? std::nullopt : std::optional(found->second());
  });
}

ShellNode settings_node(const image::ConfigResource& resource, const image::ConfigSettings& settings) {
  constexpr auto broker = config::ResourceType::BROKER;  // only brokers have passwords
  std::map<std::string, ShellNode> children;
  for (const auto& [key, value] : *settings.map)
    children.emplace(key, ShellNode::text(resource.type == static_cast<int8_t>(broker) ? config::loggable_value(broker, key, value) : value));
  return ShellNode::directory(std::move(children));
}

ShellNode scram(const Image& image, int8_t mechanism) {
  return ShellNode::directory(
      [&image, mechanism] {
        std::vector<std::string> names;
        for (const auto& [user, credential] : image.scram) {
          if (user.mechanism == mechanism) names.push_back(user.name);
        }
        return names;
      },
      [&image, mechanism](const std::string& name) { return text_of(image.scram.find(image::ScramUser{mechanism, name}), credential_text); });
}

}  // namespace

ShellNode metadata_tree(const Image& image) {
  const auto texts = [](const auto& values, const auto& text) {
    std::map<std::string, ShellNode> children;
    for (const auto& [key, value] : values) children.emplace(key, ShellNode::text(text(value)));
    return ShellNode::directory(std::move(children));
  };
  const std::string provenance = fmt::format("offset {}, epoch {}, time {}", image.last_offset.value, image.last_epoch.value, zoned_time(image.last_timestamp));
  const ShellNode tree = ShellNode::directory(
      {{"provenance", ShellNode::text(provenance)},
       {"features", features(image)},
       {"cluster", ShellNode::directory({{"brokers", registrations(image.cluster.brokers)}, {"controllers", registrations(image.cluster.controllers)}})},
       {"topics", topics(image)},
       {"configs", indexed(image.configs.resources, resource_text, settings_node)},
       {"clientQuotas", indexed(image.client_quotas, entity_text, [texts](const auto&, const auto& quotas) { return texts(quotas, [](double value) { return json_text(value); }); })},
       {"producerIds", ShellNode::directory({{"nextProducerId", ShellNode::text(std::to_string(image.next_producer_id))}})},
       {"acls", ShellNode::directory({{"byId", map_directory(
                                                   image.acls, [](const Uuid& id) { return id.text(); },
                                                   [&image](const std::string& name) {
                                                     const auto id = Uuid::parse(name);
                                                     return text_of(id ? image.acls.find(*id) : nullptr, acl_text);
                                                   })}})},
       {"scram", ShellNode::directory({{"SCRAM-SHA-256", scram(image, 1)}, {"SCRAM-SHA-512", scram(image, 2)}})},
       {"delegationToken", map_directory(
                               image.delegation_tokens, [](const std::string& id) { return id; },
                               [&image](const std::string& id) {
                                 return text_of(image.delegation_tokens.find(id), [&id](const image::DelegationToken& token) { return token_text(id, token); });
                               })}});
  const ShellNode local = ShellNode::directory({{"version", ShellNode::text(std::string(program_version))}, {"kafkaVersion", ShellNode::text(std::string(kafka_version))}});
  return ShellNode::directory({{"image", tree}, {"local", local}});
}

}  // namespace castellan::cli
