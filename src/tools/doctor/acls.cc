// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// ACLs that are meant to deny something, and cannot.

#include "metadata/authorizer/acl.h"
#include "metadata/authorizer/unmatchable.h"
#include "protocol/wire/messages/describe_acls_request.h"
#include "protocol/wire/messages/describe_acls_response.h"
#include "tools/doctor/checks.h"

namespace castellan::cli::doctor {

void check_acl(const image::AclEntry& acl, Report& report) {
  const auto reason = security::why_deny_never_matches(acl);
  if (!reason) return;
  report.warning("useless-denial",
                 fmt::format("The DENY of {} on {} denies nothing: {}", acl.principal, acl.resource_name, *reason),
                 "Add the corrected ACL with castellan acls add, and remove this one");
}

void check_cluster_acls(client::admin::Admin& admin, Report& report) {
  constexpr int8_t any = std::to_underlying(security::AclPermission::ANY);
  constexpr int8_t deny = std::to_underlying(security::AclPermission::DENY);
  const wire::DescribeAclsRequest request{any, std::nullopt, any, std::nullopt, std::nullopt, any, deny};
  const auto response = admin.ask<wire::DescribeAclsResponse>("describeAcls", client::admin::Route::broker(), request);
  if (!response) return;  // The other checks have reported a cluster that does not respond.
  for (const auto& resource : response->resources) {
    for (const auto& one : resource.acls) {
      check_acl({resource.resource_type, resource.resource_name, resource.pattern_type, one.principal, one.host,
                 one.operation, one.permission_type},
                report);
    }
  }
}

}  // namespace castellan::cli::doctor
