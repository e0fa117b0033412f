// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/authorizer/acl_filter.h"

#include <map>

#include "protocol/wire/messages/describe_acls_response.h"

namespace castellan::security {

Result<void> AclFilter::check() const {
  const auto known = []<class Kind>(std::string_view what, Kind value, Kind last) -> Result<void> {
    if (value >= Kind::ANY && value <= last) return {};
    return fail(ErrorCode::INVALID_REQUEST, "The filter has the {} {}; there are 1 (any) to {}.", what,
                static_cast<int>(value), static_cast<int>(last));
  };
  TRY_VOID(known("resource type", type, AclResourceType::USER));
  TRY_VOID(known("pattern type", pattern, AclPattern::PREFIXED));
  TRY_VOID(known("operation", operation, AclOperation::TWO_PHASE_COMMIT));
  return known("permission type", permission, AclPermission::ALLOW);
}

bool AclFilter::matches(const image::AclEntry& acl) const {
  const auto fits = []<class Kind>(Kind wanted, int8_t number) {
    return wanted == Kind::ANY || wanted == Kind{number};
  };
  if (!fits(type, acl.resource_type) || !fits(operation, acl.operation) || !fits(permission, acl.permission_type))
    return false;
  if ((principal && *principal != acl.principal) || (host && *host != acl.host)) return false;
  if (pattern != AclPattern::MATCH) return fits(pattern, acl.pattern_type) && (!name || *name == acl.resource_name);
  if (!name) return true;
  if (AclPattern{acl.pattern_type} == AclPattern::PREFIXED) return name->starts_with(acl.resource_name);
  return acl.resource_name == *name || acl.resource_name == "*";
}

wire::DescribeAclsResponse describe_acls(const Acls* acls, const AclFilter& filter) {
  const auto refusal = [](const Error& error) {
    return wire::DescribeAclsResponse{.error_code = static_cast<int16_t>(error.code), .error_message = error.message};
  };
  if (!acls) return refusal(no_authorizer());
  if (const auto good = filter.check(); !good) return refusal(good.error());
  wire::DescribeAclsResponse response;
  std::map<std::tuple<int8_t, std::string_view, int8_t>, size_t> places;
  for (const auto& [id, acl] : *acls) {
    if (!filter.matches(acl)) continue;
    const auto [place, is_new] =
        places.try_emplace({acl.resource_type, acl.resource_name, acl.pattern_type}, places.size());
    if (is_new) response.resources.push_back({acl.resource_type, acl.resource_name, acl.pattern_type});
    response.resources[place->second].acls.push_back({acl.principal, acl.host, acl.operation, acl.permission_type});
  }
  return response;
}

}  // namespace castellan::security
