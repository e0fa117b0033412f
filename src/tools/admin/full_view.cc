// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/admin/full_view.h"

#include <map>

#include "common/config/log_word.h"
#include "protocol/wire/messages/describe_acls_request.h"
#include "protocol/wire/messages/describe_acls_response.h"
#include "protocol/wire/messages/find_coordinator_request.h"
#include "protocol/wire/messages/find_coordinator_response.h"
#include "protocol/wire/messages/metadata_request.h"
#include "protocol/wire/messages/metadata_response.h"

namespace castellan::cli::admin {

namespace {

using client::admin::Route;
using security::AclResourceType;

Result<bool> is_hidden(client::admin::Admin& admin, AclResourceType type, const std::string& name) {
  using enum ErrorCode;
  if (type == AclResourceType::TOPIC) {
    wire::MetadataRequest request;
    request.topics.emplace().emplace_back().name = name;
    request.allow_auto_topic_creation = false;
    TRY(const auto response, admin.ask<wire::MetadataResponse>("describeTopics", Route::broker(), request));
    return ErrorCode{client::admin::first_code(response.topics)} == TOPIC_AUTHORIZATION_FAILED;
  }
  const wire::FindCoordinatorRequest request{.key = name,
                                             .key_type = static_cast<int8_t>(type != AclResourceType::GROUP)};
  TRY(const auto response, admin.ask<wire::FindCoordinatorResponse>("findCoordinator", Route::broker(), request));
  const ErrorCode error{response.error_code};
  return error == GROUP_AUTHORIZATION_FAILED || error == TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
}

}  // namespace

// Names that match the same ACLs have the same rights. So one name for each pattern, and one without any, cover all.
Result<void> require_full_view(client::admin::Admin& admin, AclResourceType type) {
  constexpr int8_t any = 1, prefixed = 4;
  const wire::DescribeAclsRequest all{
      std::to_underlying(type), std::nullopt, any, std::nullopt, std::nullopt, any, any};
  TRY(const auto acls, admin.ask<wire::DescribeAclsResponse>("describeAcls", Route::broker(), all));
  if (ErrorCode{acls.error_code} == ErrorCode::SECURITY_DISABLED) return {};
  TRY_VOID(client::outcome(acls.error_code, acls.error_message));
  const std::string unused = "0.castellan.unused.name";
  std::map<std::string, std::string> patterns{{unused, "*"}};
  for (const auto& resource : acls.resources) {
    const std::string& name = resource.resource_name;
    if (resource.pattern_type == prefixed) patterns.emplace(name + unused, name + "*");
    else if (name != "*") patterns.emplace(name, name);
  }
  for (const auto& [name, pattern] : patterns) {
    TRY(const bool hides, is_hidden(admin, type, name));
    if (!hides) continue;
    return fail(ErrorCode::INVALID_REQUEST,
                "The ACLs hide the {} {} from this user, so the result would be incomplete. Run the command as a user "
                "who may describe all of them.",
                security::name_of(type), config::log_word(pattern));
  }
  return {};
}

}  // namespace castellan::cli::admin
