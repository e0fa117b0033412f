// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/authorizer/decision_log.h"

#include "common/base/upper_case.h"
#include "common/config/log_word.h"
#include "metadata/authorizer/authorizer.h"

namespace castellan::security {
namespace {

// DESCRIBE_CONFIGS for DescribeConfigs. A number from a later release has no name.
template <class Enum>
std::string constant_name(Enum value, Enum last) {
  if (value < Enum::UNKNOWN || value > last) return "UNKNOWN";
  std::string name;
  for (const char c : name_of(value)) {
    if (c >= 'A' && c <= 'Z' && !name.empty()) name += '_';
    name += c;
  }
  return upper_case(name);
}

std::string deciding_rule(const Authorizer& authorizer, const Decision& decision) {
  if (authorizer.is_super_user(decision.principal)) return "SuperUser";
  if (const auto* acl =
          authorizer.index().deciding_acl(decision.principal, decision.host, decision.resource, decision.operation))
    return fmt::format("MatchingAcl(acl={})", describe_acl(*acl));
  return decision.is_allowed ? "DefaultAllow" : "DefaultDeny";
}

}  // namespace

std::string describe_acl(const image::AclEntry& acl) {
  return fmt::format(
      "StandardAcl[resourceType={}, resourceName={}, patternType={}, principal={}, host={}, operation={}, "
      "permissionType={}]",
      constant_name(AclResourceType{acl.resource_type}, AclResourceType::USER), config::log_word(acl.resource_name),
      AclPattern{acl.pattern_type} == AclPattern::PREFIXED ? "PREFIXED" : "LITERAL", config::log_word(acl.principal),
      config::log_word(acl.host), constant_name(AclOperation{acl.operation}, AclOperation::TWO_PHASE_COMMIT),
      AclPermission{acl.permission_type} == AclPermission::ALLOW ? "ALLOW" : "DENY");
}

std::string describe_decision(const Authorizer& authorizer, const Decision& decision) {
  return fmt::format(
      "Principal = {} is {} operation = {} from host = {} on resource = {}:LITERAL:{} for request = {} with "
      "resourceRefCount = 1 based on rule {}",
      config::log_word(decision.principal), decision.is_allowed ? "Allowed" : "Denied",
      constant_name(decision.operation, AclOperation::TWO_PHASE_COMMIT), decision.host, name_of(decision.resource.type),
      config::log_word(decision.resource.name), decision.api.empty() ? "Unknown" : decision.api,
      deciding_rule(authorizer, decision));
}

}  // namespace castellan::security
