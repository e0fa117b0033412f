// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/backup/metadata_export.h"

#include "client/admin/configs.h"
#include "client/admin/groups.h"
#include "client/admin/topics.h"
#include "metadata/authorizer/acl.h"
#include "protocol/wire/messages/describe_acls_request.h"
#include "protocol/wire/messages/describe_acls_response.h"
#include "protocol/wire/messages/describe_client_quotas_request.h"
#include "protocol/wire/messages/describe_client_quotas_response.h"
#include "protocol/wire/messages/describe_user_scram_credentials_request.h"
#include "protocol/wire/messages/describe_user_scram_credentials_response.h"
#include "tools/admin/full_view.h"

namespace castellan::cli::admin {

namespace {

// Leaves out inherited settings, secrets, which no request returns, and the throttles of a reassignment.
Json own_settings_json(Invocation& run, ResourceType type, const std::string& name, const Settings& settings) {
  Json json = Json::object();
  for (const Setting& setting : settings) {
    if (setting.config_source != own_source(type, name) || setting.name.ends_with(".throttled.replicas")) continue;
    if (setting.value) json.set(setting.name, *setting.value);
    else run.warn("The secret setting {} is not exported.\n", setting.name);
  }
  return json;
}

Result<Json> exported_topics(Invocation& run) {
  TRY_VOID(require_full_view(run.admin(), security::AclResourceType::TOPIC));
  TRY(Topics topics, all_topics(run.admin()));
  if (topics.by_name.contains("__consumer_offsets"))
    TRY_VOID(require_full_view(run.admin(), security::AclResourceType::GROUP));
  TRY(const Reassignments moving, list_reassignments(run.admin()));
  // The brokers create these themselves.
  std::erase_if(topics.names, [&](const std::string& name) {
    return topics.by_name.at(name).internal || name == "__remote_log_metadata";
  });
  std::ranges::sort(topics.names);
  const auto settings = describe_configs(run.admin(), ResourceType::TOPIC, topics.names);
  Json json = Json::array();
  for (size_t at = 0; at < topics.names.size(); ++at) {
    const std::string& name = topics.names[at];
    if (!settings[at]) return unexpected(settings[at].error().with_context("the settings of " + name));
    const auto& partitions = topics.by_name.at(name).partitions;
    const auto move = moving.find({name, 0});
    const size_t replicas =
        partitions.at(0).replicas.size() - (move == moving.end() ? 0 : move->second.removing.size());
    json.add(Json::object()
                 .set("name", name)
                 .set("partitions", partitions.size())
                 .set("replicationFactor", replicas)
                 .set("settings", own_settings_json(run, ResourceType::TOPIC, name, *settings[at])));
  }
  return json;
}

Result<Json> exported_acls(Admin& admin) {
  constexpr int8_t any = 1;
  const wire::DescribeAclsRequest all{any, std::nullopt, any, std::nullopt, std::nullopt, any, any};
  TRY(const auto response, admin.ask<wire::DescribeAclsResponse>("describeAcls", Route::broker(), all));
  Json json = Json::array();
  if (response.error_code == std::to_underlying(ErrorCode::SECURITY_DISABLED)) return json;
  TRY_VOID(outcome(response.error_code, response.error_message));
  for (const auto& resource : response.resources) {
    for (const auto& acl : resource.acls) {
      json.add(Json::object()
                   .set("resourceType", security::name_of(security::AclResourceType{resource.resource_type}))
                   .set("resource", resource.resource_name)
                   .set("patternType", acl_pattern_names.at(resource.pattern_type))
                   .set("principal", acl.principal)
                   .set("host", acl.host)
                   .set("operation", security::name_of(security::AclOperation{acl.operation}))
                   .set("permission", acl_permission_names.at(acl.permission_type)));
    }
  }
  return json;
}

Result<Json> exported_quotas(Admin& admin) {
  TRY(const auto response, admin.ask<wire::DescribeClientQuotasResponse>("describeClientQuotas", Route::broker(),
                                                                         wire::DescribeClientQuotasRequest{}));
  TRY_VOID(outcome(response.error_code, response.error_message));
  Json json = Json::array();
  if (!response.entries) return json;
  for (const auto& entry : *response.entries) {
    Json entity = Json::object(), values = Json::object();
    for (const auto& part : entry.entity) entity.set(part.entity_type, part.entity_name);
    for (const auto& value : entry.values) values.set(value.key, value.value);
    json.add(Json::object().set("entity", entity).set("values", values));
  }
  return json;
}

Result<Json> exported_users(Admin& admin) {
  TRY(const auto response,
      admin.ask<wire::DescribeUserScramCredentialsResponse>("describeUserScramCredentials", Route::broker(),
                                                            wire::DescribeUserScramCredentialsRequest{}));
  TRY_VOID(outcome(response.error_code, response.error_message));
  Json json = Json::array();
  for (const auto& result : response.results) json.add(result.user);
  return json;
}

Result<Json> exported_offsets(Admin& admin) {
  TRY(const auto groups, list_groups(admin));
  Json json = Json::array();
  for (const GroupListing& group : groups) {
    if (group.type == "Share") continue;
    TRY(const GroupOffsets offsets, committed_offsets(admin, group.id));
    for (const auto& [partition, committed] : offsets) {
      if (committed.offset) json.add(json_of(partition).set("group", group.id).set("offset", *committed.offset));
    }
  }
  return json;
}

}  // namespace

Result<void> export_metadata(Invocation& run) {
  Admin& admin = run.admin();
  TRY(const Settings defaults, describe_configs(admin, ResourceType::BROKER, {""}).front());
  TRY(const Json topics, exported_topics(run));
  TRY(const Json acls, exported_acls(admin));
  TRY(const Json quotas, exported_quotas(admin));
  TRY(const Json users, exported_users(admin));
  TRY(const Json offsets, exported_offsets(admin));
  Json file = Json::object();
  file.set("version", 1).set("topics", topics);
  file.set("clusterSettings", own_settings_json(run, ResourceType::BROKER, "", defaults));
  run.print("{}\n",
            file.set("acls", acls).set("quotas", quotas).set("scramUsers", users).set("offsets", offsets).text());
  return {};
}

}  // namespace castellan::cli::admin
