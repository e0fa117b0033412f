// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "client/admin/configs.h"

#include <ranges>
#include "client/admin/groups.h"
#include "client/admin/topics.h"
#include "metadata/authorizer/acl.h"
#include "protocol/wire/messages/alter_client_quotas_request.h"
#include "protocol/wire/messages/alter_client_quotas_response.h"
#include "protocol/wire/messages/create_acls_request.h"
#include "protocol/wire/messages/create_acls_response.h"
#include "protocol/wire/messages/create_topics_request.h"
#include "protocol/wire/messages/create_topics_response.h"
#include "tools/backup/metadata_export.h"

namespace castellan::cli::admin {

namespace {

using NewTopic = wire::CreateTopicsRequest::CreatableTopic;
using NodeKind = JsonNode::Kind;

struct ExportFile {
  std::vector<NewTopic> topics;
  std::vector<SettingChange> cluster_settings;
  wire::CreateAclsRequest acls;
  wire::AlterClientQuotasRequest quotas;
  Names users;
  std::map<std::string, Offsets> offsets;
};

Result<NewTopic> read_topic(const JsonNode& node) {
  NewTopic topic;
  TRY(topic.name, node.string_at("name"));
  TRY(topic.num_partitions, node.int_at("partitions"));
  TRY(const int32_t replicas, node.int_at("replicationFactor"));
  topic.replication_factor = static_cast<int16_t>(std::clamp<int32_t>(replicas, -1, INT16_MAX));
  TRY(const JsonNode* settings, node.at("settings", NodeKind::object));
  for (const JsonNode& setting : settings->children) topic.configs.push_back({setting.name, setting.text});
  return topic;
}

Result<int8_t> read_number_of_name(const JsonNode& node, std::string_view member, int count, const auto& name_of) {
  TRY(const std::string name, node.string_at(member));
  for (int number = 0; number < count; ++number) {
    if (name_of(static_cast<int8_t>(number)) == name) return static_cast<int8_t>(number);
  }
  return mistake("'{}' is no {}", name, member);
}

Result<wire::CreateAclsRequest::AclCreation> read_acl(const JsonNode& node) {
  using security::AclOperation, security::AclResourceType;
  wire::CreateAclsRequest::AclCreation acl;
  TRY(acl.resource_type, read_number_of_name(node, "resourceType", std::to_underlying(AclResourceType::USER) + 1,
                                             [](int8_t at) { return security::name_of(AclResourceType{at}); }));
  TRY(acl.operation, read_number_of_name(node, "operation", std::to_underlying(AclOperation::TWO_PHASE_COMMIT) + 1,
                                         [](int8_t at) { return security::name_of(AclOperation{at}); }));
  TRY(acl.resource_pattern_type, read_number_of_name(node, "patternType", acl_pattern_names.size(),
                                                     [](int8_t at) { return acl_pattern_names.at(at); }));
  TRY(acl.permission_type, read_number_of_name(node, "permission", acl_permission_names.size(),
                                               [](int8_t at) { return acl_permission_names.at(at); }));
  TRY(acl.resource_name, node.string_at("resource"));
  TRY(acl.principal, node.string_at("principal"));
  TRY(acl.host, node.string_at("host"));
  return acl;
}

Result<wire::AlterClientQuotasRequest::EntryData> read_quota(const JsonNode& node) {
  wire::AlterClientQuotasRequest::EntryData quota;
  TRY(const JsonNode* entity, node.at("entity", NodeKind::object));
  for (const JsonNode& part : entity->children)
    quota.entity.push_back({part.name, part.kind == NodeKind::null ? std::nullopt : std::optional(part.text)});
  TRY(const JsonNode* values, node.at("values", NodeKind::object));
  for (const JsonNode& value : values->children) {
    TRY_VOID(value.expect(NodeKind::number));
    quota.ops.push_back({value.name, std::strtod(value.text.c_str(), nullptr), false});
  }
  return quota;
}

template <class Item>
Result<void> read_each(const JsonNode& root, std::string_view member, Result<Item> (*read)(const JsonNode&),
                       std::vector<Item>& items) {
  TRY(const JsonNode* list, root.at(member, NodeKind::array));
  for (const JsonNode& node : list->children) {
    TRY(Item item, read(node));
    items.push_back(std::move(item));
  }
  return {};
}

Result<ExportFile> read_export_file(const std::string& path) {
  TRY(const JsonNode root, read_json_file(path));
  ExportFile file;
  TRY_VOID(read_each(root, "topics", read_topic, file.topics));
  TRY_VOID(read_each(root, "acls", read_acl, file.acls.creations));
  TRY_VOID(read_each(root, "quotas", read_quota, file.quotas.entries));
  TRY(const JsonNode* settings, root.at("clusterSettings", NodeKind::object));
  for (const JsonNode& setting : settings->children) file.cluster_settings.push_back({setting.name, setting.text});
  TRY(const JsonNode* users, root.at("scramUsers", NodeKind::array));
  for (const JsonNode& user : users->children) file.users.push_back(user.text);
  TRY(const JsonNode* offsets, root.at("offsets", NodeKind::array));
  for (const JsonNode& node : offsets->children) {
    TRY(const std::string group, node.string_at("group"));
    TRY(const Partition partition, partition_in(node));
    TRY(file.offsets[group][partition], node.long_at("offset"));
  }
  return file;
}

// It goes on after a refusal, and reports each.
class Import {
 public:
  explicit Import(Invocation& run) : run_(run), admin_(run.admin()), is_dry_run_(run.has("dry-run")) {}

  // The policies of the settings and the ACLs come last, because they could refuse the other steps.
  Result<void> run(const ExportFile& file) {
    TRY_VOID(create_topics(file.topics));
    if (run_.has("offsets")) {
      for (const auto& [group, offsets] : file.offsets)
        take("commit", "the offsets of group " + group, [&] { return commit_offsets(admin_, group, offsets); });
    } else if (!file.offsets.empty()) {
      run_.warn("The offsets of {} group(s) are left out. Add --offsets if the records have the same offsets here.\n",
                file.offsets.size());
    }
    if (const size_t count = file.quotas.entries.size(); count > 0)
      take("set", fmt::format("the quotas of {} entities", count), [&] { return set_quotas(file.quotas); });
    TRY_VOID(add_cluster_settings(file.cluster_settings));
    if (const size_t count = file.acls.creations.size(); count > 0)
      take("add", fmt::format("{} ACL(s)", count), [&] { return create_acls(file.acls); });
    if (!file.users.empty()) {
      run_.warn("No request returns a password. Set those of these SCRAM users again: {}\n",
                run_.for_message(joined(file.users, ", ")));
    }
    return {};
  }

 private:
  void report(std::string_view verb, const std::string& what, const Result<void>& done) {
    if (done) return run_.print("{}: {} {}\n", is_dry_run_ ? "To do" : "Done", verb, run_.for_output(what));
    run_.warn("Cannot {} {}: {}\n", verb, run_.for_message(what), run_.explained(done.error()));
    run_.exit_code = 1;
  }

  void take(std::string_view verb, const std::string& what, const std::function<Result<void>()>& step) {
    report(verb, what, is_dry_run_ ? Result<void>() : step());
  }

  Result<void> create_topics(const std::vector<NewTopic>& topics) {
    Names created;
    for (const NewTopic& topic : topics) {
      const wire::CreateTopicsRequest request{{topic}, admin_.timeout_ms(), is_dry_run_};
      TRY(const auto response,
          admin_.ask<wire::CreateTopicsResponse>("createTopics", Route::controller(), request,
                                                 [](const auto& one) { return first_code(one.topics); }));
      const Result<void> done = first_outcome(response.topics);
      if (!done && done.error().code == ErrorCode::TOPIC_ALREADY_EXISTS)
        run_.print("Exists, and is not changed: topic {}\n", run_.for_output(topic.name));
      else report("create", "topic " + topic.name, done);
      if (done && !is_dry_run_) created.push_back(topic.name);
    }
    if (!created.empty()) until_topics_known(admin_, created, [](const Topic& topic) { return topic.error_code == 0; });
    return {};
  }

  Result<void> add_cluster_settings(const std::vector<SettingChange>& settings) {
    TRY(const Settings present, describe_configs(admin_, ResourceType::BROKER, {""}).front());
    for (const SettingChange& setting : settings) {
      const std::string what = fmt::format("{}={} for all brokers", setting.key, setting.value.value_or(""));
      const auto own = std::ranges::find(present, setting.key, &Setting::name);
      if (own == present.end()) {
        take("set", what, [&] { return alter_configs(admin_, ResourceType::BROKER, "", {setting}); });
      } else if (own->value != setting.value) {
        run_.print("Is {} here, and is not changed: {}\n", run_.for_output(own->value.value_or("set")),
                   run_.for_output(what));
      }
    }
    return {};
  }

  Result<void> set_quotas(const wire::AlterClientQuotasRequest& request) {
    TRY(const auto response,
        admin_.ask<wire::AlterClientQuotasResponse>("alterClientQuotas", Route::broker(), request));
    return each_outcome(response.entries);
  }

  // One request takes 10,000 at most.
  Result<void> create_acls(const wire::CreateAclsRequest& all) {
    for (const auto& part : all.creations | std::views::chunk(5000)) {
      const wire::CreateAclsRequest request{{part.begin(), part.end()}};
      TRY(const auto response, admin_.ask<wire::CreateAclsResponse>("createAcls", Route::controller(), request));
      TRY_VOID(each_outcome(response.results));
    }
    return {};
  }

  Invocation& run_;
  Admin& admin_;
  const bool is_dry_run_;
};

}  // namespace

Result<void> import_metadata(Invocation& run, const std::string& path) {
  const auto file = read_export_file(path);
  if (!file) return mistake("{} is no file of 'castellan backup export': {}", path, file.error().message);
  return Import(run).run(*file);
}

}  // namespace castellan::cli::admin
