// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/history/record_changes.h"

#include <fmt/ranges.h>

#include <ranges>

#include "common/config/alter.h"
#include "common/config/log_word.h"
#include "metadata/authorizer/acl.h"

namespace castellan::history {

namespace {

using Text = std::optional<std::string>;

template <class Ids>
std::string id_list(const Ids& ids) {
  return fmt::format("[{}]", fmt::join(ids, ", "));
}

std::string topic_shape(size_t partitions, size_t replicas) {
  return fmt::format("{} partition{}, replication factor {}", partitions, partitions == 1 ? "" : "s", replicas);
}

Text broker_state(const image::BrokerRegistration* broker) {
  if (broker == nullptr) return std::nullopt;
  return broker->fenced ? "fenced" : broker->in_controlled_shutdown ? "shutting down" : "active";
}

Change acl_change(const image::AclEntry& acl, bool is_added) {
  using enum security::AclResourceType;
  constexpr int8_t prefixed = 4, deny = 2;
  const security::AclResourceType type{acl.resource_type};
  // A later release may write numbers that have no name here.
  const bool has_names = acl.operation >= 0 &&
                         acl.operation <= std::to_underlying(security::AclOperation::TWO_PHASE_COMMIT) &&
                         acl.resource_type >= 0 && type <= USER;
  const std::string text = fmt::format(
      "{} {} from {} {} on {} {}{}", acl.permission_type == deny ? "deny" : "allow", config::log_word(acl.principal),
      config::log_word(acl.host), has_names ? security::name_of(security::AclOperation{acl.operation}) : "Unknown",
      has_names ? security::name_of(type) : "Unknown", acl.pattern_type == prefixed ? "prefix " : "",
      config::log_word(acl.resource_name));
  return {.kind = Kind::acl,
          .resource_type = type == TOPIC     ? ResourceType::topic
                           : type == GROUP   ? ResourceType::group
                           : type == CLUSTER ? ResourceType::cluster
                                             : ResourceType::other,
          .resource = type == CLUSTER ? "" : acl.resource_name,
          .property = "ACL",
          .before = is_added ? Text() : text,
          .after = is_added ? text : Text()};
}

// One overload for each record that an operator cares about.
class RecordChanges {
 public:
  RecordChanges(const image::Image& before, const Filter& filter, size_t first, std::vector<Change>& changes)
      : before_(before), filter_(filter), first_(first), changes_(changes) {}

  void operator()(const wire::TopicRecord& record) {
    changes_.push_back({Kind::topic, ResourceType::topic, record.name, -1, "", std::nullopt, topic_shape(0, 0)});
  }

  void operator()(const wire::RemoveTopicRecord& record) {
    const image::Topic* topic = before_.topics.topic(TopicId{record.topic_id});
    if (topic == nullptr) return;
    std::vector<std::string> settings;
    for (const auto& [key, value] : before_.configs.of_topic(topic->name)) {
      const std::string shown = config::loggable_value(config::ResourceType::TOPIC, key, value);
      settings.push_back(fmt::format("{}={}", config::log_word(key), config::log_word(shown)));
    }
    changes_.push_back({Kind::topic, ResourceType::topic, topic->name, -1, "",
                        topic_shape(topic->partitions.size(), topic->replication_factor()), std::nullopt,
                        fmt::format("{}", fmt::join(settings, ", "))});
  }

  void operator()(const wire::PartitionRecord& record) {
    const image::Topic* topic = before_.topics.topic(TopicId{record.topic_id});
    if (topic == nullptr) return;
    if (const image::Partition* known = topic->partition(record.partition_id))
      return change_partition(*topic, record.partition_id, *known, record.leader, &record.replicas, &record.isr);
    const auto earlier = std::span(changes_).subspan(first_) | std::views::reverse;
    const auto last = std::ranges::find_if(
        earlier, [topic](const Change& one) { return one.kind == Kind::topic && one.resource == topic->name; });
    const size_t count = topic->partitions.size() + 1;
    if (last == earlier.end())
      add(Kind::topic, ResourceType::topic, topic->name, "partitions", fmt::to_string(count - 1),
          fmt::to_string(count));
    else last->after = last->property.empty() ? topic_shape(count, record.replicas.size()) : fmt::to_string(count);
  }

  void operator()(const wire::PartitionChangeRecord& record) {
    const image::Topic* topic = before_.topics.topic(TopicId{record.topic_id});
    const image::Partition* known = topic != nullptr ? topic->partition(record.partition_id) : nullptr;
    if (known == nullptr) return;
    change_partition(*topic, record.partition_id, *known,
                     record.leader >= no_node.value ? record.leader : known->leader().value,
                     record.replicas ? &*record.replicas : nullptr, record.isr ? &*record.isr : nullptr);
  }

  void operator()(const wire::ConfigRecord& record) {
    using enum config::ResourceType;
    const config::ResourceType type{record.resource_type};
    const config::ConfigMap& settings = before_.configs.of({record.resource_type, record.resource_name});
    const auto found = settings.find(record.name);
    const Text old = found == settings.end() ? Text() : found->second;
    if (old == record.value) return;
    const auto shown = [&](const std::string& value) { return config::loggable_value(type, record.name, value); };
    const ResourceType resource = type == TOPIC                  ? ResourceType::topic
                                  : type == GROUP                ? ResourceType::group
                                  : type != BROKER               ? ResourceType::other
                                  : record.resource_name.empty() ? ResourceType::cluster
                                                                 : ResourceType::broker;
    changes_.push_back({Kind::setting, resource, record.resource_name, -1, record.name, old.transform(shown),
                        record.value.transform(shown)});
  }

  void operator()(const wire::AccessControlEntryRecord& record) {
    changes_.push_back(acl_change({record.resource_type, record.resource_name, record.pattern_type, record.principal,
                                   record.host, record.operation, record.permission_type},
                                  true));
  }

  void operator()(const wire::RemoveAccessControlEntryRecord& record) {
    if (const image::AclEntry* acl = before_.acls.find(record.id)) changes_.push_back(acl_change(*acl, false));
  }

  void operator()(const wire::ClientQuotaRecord& record) {
    image::QuotaEntity entity;
    for (const auto& part : record.entity) entity[part.entity_type] = part.entity_name;
    const image::Quotas* quotas = before_.client_quotas.find(entity);
    const Text old =
        quotas != nullptr && quotas->contains(record.key) ? fmt::to_string(quotas->at(record.key)) : Text();
    const auto name_of = [&](const char* type) { return entity.at(type).value_or("<default>"); };
    const bool has_user = entity.contains("user"), has_client = entity.contains("client-id");
    std::string property = config::log_word(record.key);
    if (has_user && has_client) property += " of client " + config::log_word(name_of("client-id"));
    const Text now = record.remove ? Text() : fmt::to_string(record.value);
    if (has_user) add(Kind::quota, ResourceType::user, name_of("user"), property, old, now);
    else if (has_client) add(Kind::quota, ResourceType::client, name_of("client-id"), property, old, now);
    else if (entity.contains("ip")) add(Kind::quota, ResourceType::ip, name_of("ip"), property, old, now);
  }

  void operator()(const wire::UserScramCredentialRecord& record) { change_credential(record, "[hidden]"); }
  void operator()(const wire::RemoveUserScramCredentialRecord& record) { change_credential(record, std::nullopt); }

  void operator()(const wire::RegisterBrokerRecord& record) {
    const image::BrokerRegistration* known = before_.cluster.broker(NodeId{record.broker_id});
    if (known != nullptr && known->incarnation_id.value == record.incarnation_id) return;
    change_broker(record.broker_id, known != nullptr ? "started again" : "registered");
  }

  void operator()(const wire::UnregisterBrokerRecord& record) { change_broker(record.broker_id, std::nullopt); }
  void operator()(const wire::FenceBrokerRecord& record) { change_broker(record.id, "fenced"); }
  void operator()(const wire::UnfenceBrokerRecord& record) { change_broker(record.id, "active"); }

  void operator()(const wire::BrokerRegistrationChangeRecord& record) {
    if (record.fenced != 0) change_broker(record.broker_id, record.fenced > 0 ? "fenced" : "active");
    else if (record.in_controlled_shutdown > 0) change_broker(record.broker_id, "shutting down");
    const image::BrokerRegistration* broker = before_.cluster.broker(NodeId{record.broker_id});
    if (broker == nullptr || record.log_dirs.empty()) return;
    add(Kind::broker, ResourceType::broker, fmt::to_string(record.broker_id), "online log directories",
        fmt::to_string(broker->log_dirs.size()), fmt::to_string(record.log_dirs.size()));
  }

  void operator()(const wire::RegisterControllerRecord& record) {
    const auto* known = before_.cluster.controller(NodeId{record.controller_id});
    if (known != nullptr && known->incarnation_id.value == record.incarnation_id) return;
    add(Kind::voter, ResourceType::controller, fmt::to_string(record.controller_id), "state",
        known != nullptr ? "registered" : Text(), known != nullptr ? "started again" : "registered");
  }

  void operator()(const wire::UnregisterControllerRecord& record) {
    add(Kind::voter, ResourceType::controller, fmt::to_string(record.controller_id), "state", "registered", Text());
  }

  void operator()(const wire::FeatureLevelRecord& record) {
    const auto level_text = [&](int16_t level) -> Text {
      if (record.name != image::metadata_version_feature) return fmt::to_string(level);
      const auto version = image::MetadataVersion::from_level(level);
      return level == 0 ? Text() : version ? std::string(version->name()) : fmt::to_string(level);
    };
    add(Kind::feature, ResourceType::cluster, "", config::log_word(record.name),
        level_text(before_.features.level(record.name)), level_text(record.feature_level));
  }

  void operator()(const auto& /*other*/) {}

 private:
  void add(Kind kind, ResourceType type, std::string resource, std::string property, Text before, Text after,
           int32_t partition = -1) {
    if (before == after) return;
    changes_.push_back(
        {kind, type, std::move(resource), partition, std::move(property), std::move(before), std::move(after)});
  }

  void change_partition(const image::Topic& topic, int32_t index, const image::Partition& known, int32_t leader,
                        const std::vector<int32_t>* replicas, const std::vector<int32_t>* isr) {
    if (filter_.resource && *filter_.resource != topic.name) return;
    const auto change = [&](Kind kind, const char* property, Text before, Text after) {
      add(kind, ResourceType::topic, topic.name, property, std::move(before), std::move(after), index);
    };
    const auto id_text = [](int32_t id) { return id < 0 ? Text() : fmt::to_string(id); };
    if (replicas != nullptr) change(Kind::replicas, "replicas", id_list(known.replicas()), id_list(*replicas));
    change(Kind::leader, "leader", id_text(known.leader().value), id_text(leader));
    if (isr != nullptr && filter_.wants(Kind::isr)) change(Kind::isr, "ISR", id_list(known.isr()), id_list(*isr));
  }

  void change_credential(const auto& record, Text after) {
    const bool existed = before_.scram.contains(image::ScramUser{record.mechanism, record.name});
    changes_.push_back({Kind::user, ResourceType::user, record.name, -1,
                        record.mechanism == 1 ? "SCRAM-SHA-256 credential" : "SCRAM-SHA-512 credential",
                        existed ? "[hidden]" : Text(), std::move(after)});
  }

  void change_broker(int32_t id, Text after) {
    add(Kind::broker, ResourceType::broker, fmt::to_string(id), "state",
        broker_state(before_.cluster.broker(NodeId{id})), std::move(after));
  }

  const image::Image& before_;
  const Filter& filter_;
  const size_t first_;
  std::vector<Change>& changes_;
};

}  // namespace

void add_record_changes(const image::Image& before, const image::MetadataRecord& record, const Filter& filter,
                        size_t first, std::vector<Change>& changes) {
  std::visit(RecordChanges(before, filter, first, changes), record.message);
}

}  // namespace castellan::history
