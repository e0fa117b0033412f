// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/authorizer/unmatchable.h"

#include <fmt/format.h>

#include "metadata/authorizer/acl.h"
#include "metadata/authorizer/address_range.h"

namespace castellan::security {

std::optional<std::string> why_deny_never_matches(const image::AclEntry& acl) {
  if (AclPermission{acl.permission_type} != AclPermission::DENY) return std::nullopt;
  if (!acl.principal.starts_with("User:")) {
    return fmt::format("no client is {}. Write User:{}", acl.principal,
                       acl.principal.substr(acl.principal.find(':') + 1));
  }
  if (acl.host != "*" && !AddressRange::parse(acl.host))
    return fmt::format("the host {} is not resolved. Write its IP address", acl.host);
  const size_t star = acl.resource_name.find('*');
  const bool means_all = acl.resource_name == "*" && AclPattern{acl.pattern_type} == AclPattern::LITERAL;
  if (AclResourceType{acl.resource_type} != AclResourceType::TOPIC || star == std::string::npos || means_all)
    return std::nullopt;
  if (star == 0)
    return fmt::format("no topic is called {}. Only the literal name * means all topics", acl.resource_name);
  return fmt::format("no topic is called {}. Write --topic {} --resource-pattern-type prefixed", acl.resource_name,
                     acl.resource_name.substr(0, star));
}

}  // namespace castellan::security
