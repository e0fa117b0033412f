// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Which ACLs a DescribeAcls or a DeleteAcls means. Pure.

#pragma once

#include "metadata/authorizer/acl_index.h"

namespace castellan::wire {
struct DescribeAclsResponse;
}

namespace castellan::security {

struct AclFilter {
  AclResourceType type;
  AclPattern pattern;  // MATCH: all that apply to a resource of this name
  AclOperation operation;
  AclPermission permission;
  std::optional<std::string> name, principal, host;  // none: any

  template <class Message>
  static AclFilter of(const Message& asked) {
    return {AclResourceType{asked.resource_type_filter},
            AclPattern{asked.pattern_type_filter},
            AclOperation{asked.operation},
            AclPermission{asked.permission_type},
            asked.resource_name_filter,
            asked.principal_filter,
            asked.host_filter};
  }

  // INVALID_REQUEST for a number that means nothing.
  Result<void> check() const;
  bool matches(const image::AclEntry& acl) const;
};

inline Error no_authorizer() { return {ErrorCode::SECURITY_DISABLED, "No Authorizer is configured on the broker"}; }

// Looks at every ACL. `acls` is null on a node without an authorizer.
wire::DescribeAclsResponse describe_acls(const Acls* acls, const AclFilter& filter);

}  // namespace castellan::security
