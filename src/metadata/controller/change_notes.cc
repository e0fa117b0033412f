// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/change_notes.h"

#include <fmt/ranges.h>

#include "common/config/alter.h"
#include "common/config/log_word.h"
#include "metadata/authorizer/decision_log.h"

namespace castellan::controller {
namespace {

// One overload for each record that has a line.
struct NoteText {
  const image::Image& before;

  static std::string resource_text(config::ResourceType type, const std::string& name) {
    using enum config::ResourceType;
    if (type == BROKER && name.empty()) return "all brokers";
    const char* kind = type == TOPIC ? "topic" : type == BROKER ? "broker" : type == GROUP ? "group" : "client metrics";
    return fmt::format("{} {}", kind, config::log_word(name));
  }
  static const char* scram_name(int8_t mechanism) { return mechanism == 1 ? "SCRAM-SHA-256" : "SCRAM-SHA-512"; }

  std::string operator()(const wire::ConfigRecord& record) const {
    const config::ResourceType type{record.resource_type};
    const auto shown = [&](const std::string& value) {
      return config::log_word(config::loggable_value(type, record.name, value));
    };
    const config::ConfigMap& settings = before.configs.of({record.resource_type, record.resource_name});
    const auto old = settings.find(record.name);
    return fmt::format("{} {} of {}{} (was {})", record.value ? "Setting" : "Deleting", config::log_word(record.name),
                       resource_text(type, record.resource_name), record.value ? " to " + shown(*record.value) : "",
                       old == settings.end() ? "not set" : shown(old->second));
  }
  std::string operator()(const wire::AccessControlEntryRecord& record) const {
    return "Creating ACL " +
           security::describe_acl({record.resource_type, record.resource_name, record.pattern_type, record.principal,
                                   record.host, record.operation, record.permission_type});
  }
  std::string operator()(const wire::RemoveAccessControlEntryRecord& record) const {
    const image::AclEntry* acl = before.acls.find(record.id);
    return "Deleting ACL " + (acl ? security::describe_acl(*acl) : record.id.text());
  }
  std::string operator()(const wire::ClientQuotaRecord& record) const {
    std::string entity;
    for (const auto& part : record.entity)
      entity +=
          fmt::format(" {} {}", part.entity_type, part.entity_name ? config::log_word(*part.entity_name) : "<default>");
    return record.remove ? fmt::format("Deleting quota {} of{}", record.key, entity)
                         : fmt::format("Setting quota {} of{} to {}", record.key, entity, record.value);
  }
  std::string operator()(const wire::UserScramCredentialRecord& record) const {
    return fmt::format("Setting the {} credential of user {}", scram_name(record.mechanism),
                       config::log_word(record.name));
  }
  std::string operator()(const wire::RemoveUserScramCredentialRecord& record) const {
    return fmt::format("Deleting the {} credential of user {}", scram_name(record.mechanism),
                       config::log_word(record.name));
  }
  std::string operator()(const wire::DelegationTokenRecord& record) const {
    return fmt::format("{} delegation token {} of {}",
                       before.delegation_tokens.contains(record.token_id) ? "Changing the expiry of" : "Creating",
                       record.token_id, config::log_word(record.owner));
  }
  std::string operator()(const wire::RemoveDelegationTokenRecord& record) const {
    return fmt::format("Deleting delegation token {}", record.token_id);
  }
  std::string operator()(const wire::RemoveTopicRecord& record) const {
    const image::Topic* topic = before.topics.topic(TopicId{record.topic_id});
    return topic ? fmt::format("Deleting topic {}, id {}", topic->name, topic->id) : "";
  }
  std::string operator()(const wire::UnregisterBrokerRecord& record) const {
    return fmt::format("Unregistering broker {}", record.broker_id);
  }
  std::string operator()(const wire::PartitionChangeRecord& record) const {
    const image::Topic* topic = before.topics.topic(TopicId{record.topic_id});
    if (!topic) return {};
    if (record.replicas || record.removing_replicas) {
      return fmt::format(
          "Reassigning partition {}-{}{}{}", topic->name, record.partition_id,
          record.replicas ? fmt::format(", replicas [{}]", fmt::join(*record.replicas, ", ")) : "",
          record.removing_replicas ? fmt::format(", removing [{}]", fmt::join(*record.removing_replicas, ", ")) : "");
    }
    if (record.leader < 0) return {};
    return fmt::format("Electing broker {} as leader of {}-{}", record.leader, topic->name, record.partition_id);
  }
  std::string operator()(const auto&) const { return {}; }
};

// One overload for each record that is about one resource. It gives the type, as in the events of ACLs, and the name.
struct NoteResource {
  using Named = std::pair<std::string_view, std::string>;
  const image::Image& before;

  Named operator()(const wire::ConfigRecord& record) const {
    using enum config::ResourceType;
    const config::ResourceType type{record.resource_type};
    const char* name = type == TOPIC ? "Topic" : type == BROKER ? "Broker" : type == GROUP ? "Group" : "ClientMetrics";
    return {name, record.resource_name};
  }
  Named operator()(const wire::AccessControlEntryRecord& record) const {
    return of_acl(record.resource_type, record.resource_name);
  }
  Named operator()(const wire::RemoveAccessControlEntryRecord& record) const {
    const image::AclEntry* acl = before.acls.find(record.id);
    return acl ? of_acl(acl->resource_type, acl->resource_name) : Named{};
  }
  Named operator()(const wire::UserScramCredentialRecord& record) const { return {"User", record.name}; }
  Named operator()(const wire::RemoveUserScramCredentialRecord& record) const { return {"User", record.name}; }
  Named operator()(const wire::UnregisterBrokerRecord& record) const {
    return {"Broker", std::to_string(record.broker_id)};
  }
  Named operator()(const auto& record) const {
    if constexpr (requires { record.topic_id; }) {
      if (const image::Topic* topic = before.topics.topic(TopicId{record.topic_id})) return {"Topic", topic->name};
    }
    return {};
  }

  static Named of_acl(int8_t type, const std::string& name) {
    return {security::name_of(static_cast<security::AclResourceType>(type)), name};
  }
};

// Adds one note for each new topic, and for each topic that gets further partitions.
void add_topic_notes(const image::Image& before, std::span<const MetadataRecord> records,
                     std::vector<ChangeNote>& notes) {
  std::map<Uuid, size_t> added;
  for (const MetadataRecord& record : records) {
    const auto* partition = std::get_if<wire::PartitionRecord>(&record.message);
    if (partition && !before.topics.partition({TopicId{partition->topic_id}, partition->partition_id}))
      ++added[partition->topic_id];
  }
  for (size_t at = 0; at < records.size() && !added.empty(); ++at) {
    if (const auto* topic = std::get_if<wire::TopicRecord>(&records[at].message)) {
      const auto count = added.extract(topic->topic_id);
      notes.push_back({fmt::format("Creating topic {} with {} partition(s), id {}", topic->name,
                                   count ? count.mapped() : 0, topic->topic_id),
                       "Topic", topic->name, at});
    } else if (const auto* partition = std::get_if<wire::PartitionRecord>(&records[at].message)) {
      const auto count = added.extract(partition->topic_id);
      const image::Topic* grown = count ? before.topics.topic(TopicId{partition->topic_id}) : nullptr;
      if (grown == nullptr) continue;
      notes.push_back(
          {fmt::format("Adding {} partition(s) to topic {}", count.mapped(), grown->name), "Topic", grown->name, at});
    }
  }
}

}  // namespace

bool is_administrative(wire::ApiKey api) {
  using enum wire::ApiKey;
  constexpr std::array of_nodes{BROKER_REGISTRATION, BROKER_HEARTBEAT,        CONTROLLER_REGISTRATION,
                                ALTER_PARTITION,     ASSIGN_REPLICAS_TO_DIRS, ALLOCATE_PRODUCER_IDS};
  return !std::ranges::contains(of_nodes, api);
}

std::vector<ChangeNote> change_notes(const image::Image& before, std::span<const MetadataRecord> records,
                                     bool lists_partitions) {
  // One request may elect the leaders of every partition, and the controller must not stall on its log.
  const size_t max_partition_notes = lists_partitions ? 100 : 0;
  size_t partitions = 0;
  std::vector<ChangeNote> notes;
  add_topic_notes(before, records, notes);
  for (size_t at = 0; at < records.size(); ++at) {
    const auto& message = records[at].message;
    if (std::holds_alternative<wire::PartitionChangeRecord>(message) && ++partitions > max_partition_notes) continue;
    std::string text = std::visit(NoteText{before}, message);
    if (text.empty()) continue;
    auto [type, name] = std::visit(NoteResource{before}, message);
    notes.push_back({std::move(text), type, std::move(name), at});
  }
  std::ranges::sort(notes, {}, &ChangeNote::record);
  if (lists_partitions && partitions > max_partition_notes)
    notes.push_back({.text = fmt::format("Changing {} more partition(s)", partitions - max_partition_notes)});
  return notes;
}

}  // namespace castellan::controller
