// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/authorizer/acl.h"

#include <array>

namespace castellan::security {

Operations operations_of(AclResourceType type) {
  using enum AclOperation;
  constexpr Operations common = operations(DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS);
  switch (type) {
    case AclResourceType::TOPIC: return common | operations(READ, WRITE, CREATE, DELETE, ALTER);
    case AclResourceType::GROUP: return common | operations(READ, DELETE);
    case AclResourceType::CLUSTER: return common | operations(CREATE, ALTER, CLUSTER_ACTION, IDEMPOTENT_WRITE);
    default: return 0;
  }
}

Error authorization_failure(AclResourceType type) {
  switch (type) {
    case AclResourceType::TOPIC: return {ErrorCode::TOPIC_AUTHORIZATION_FAILED, "Topic authorization failed."};
    case AclResourceType::GROUP: return {ErrorCode::GROUP_AUTHORIZATION_FAILED, "Group authorization failed."};
    case AclResourceType::TRANSACTIONAL_ID:
      return {ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED, "Transactional Id authorization failed."};
    case AclResourceType::DELEGATION_TOKEN:
    case AclResourceType::USER:
      return {ErrorCode::DELEGATION_TOKEN_AUTHORIZATION_FAILED, "Delegation Token authorization failed."};
    default: return {ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "Cluster authorization failed."};
  }
}

std::string_view name_of(AclOperation operation) {
  constexpr std::array names{"Unknown",
                             "Any",
                             "All",
                             "Read",
                             "Write",
                             "Create",
                             "Delete",
                             "Alter",
                             "Describe",
                             "ClusterAction",
                             "DescribeConfigs",
                             "AlterConfigs",
                             "IdempotentWrite",
                             "CreateTokens",
                             "DescribeTokens",
                             "TwoPhaseCommit"};
  return names.at(static_cast<size_t>(operation));
}

std::string_view name_of(AclResourceType type) {
  constexpr std::array names{"Unknown",         "Any", "Topic", "Group", "Cluster", "TransactionalId",
                             "DelegationToken", "User"};
  return names.at(static_cast<size_t>(type));
}

}  // namespace castellan::security
