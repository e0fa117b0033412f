// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// ACLs whose host is a network, which need metadata.version 4.4-IV1. A downgrade may take rights away. It never grants
// one, and it never takes away the right that nodes need.

#include "common/base/trimmed.h"
#include "common/base/upper_case.h"
#include "metadata/authorizer/authorizer.h"
#include "metadata/controller/downgrade.h"

namespace castellan::controller {
namespace {

bool is_for_network(const image::AclEntry& acl) { return acl.host.contains('/'); }
bool is_prefixed(const image::AclEntry& acl) {
  return acl.pattern_type == static_cast<int8_t>(security::AclPattern::PREFIXED);
}

bool allows_everyone_without_acl(const config::ServerConfig& server) {
  return upper_case(std::string(trimmed(server.given_text("allow.everyone.if.no.acl.found")))) == "TRUE";
}

// The resource patterns of the ACLs that stay. The names are lent by the image.
class RemainingPatterns {
 public:
  explicit RemainingPatterns(const Image& image) {
    for (const auto& [id, acl] : image.acls) {
      if (!is_for_network(acl)) patterns_.emplace(acl.resource_type, is_prefixed(acl), acl.resource_name);
    }
  }

  // Whether every resource that the ACL matches keeps an ACL.
  bool cover(const image::AclEntry& acl) const {
    const std::string_view name = acl.resource_name;
    if (patterns_.contains({acl.resource_type, false, "*"})) return true;
    if (!is_prefixed(acl) && name == "*") return false;
    if (!is_prefixed(acl) && patterns_.contains({acl.resource_type, false, name})) return true;
    for (size_t length = 1; length <= name.size(); ++length) {
      if (patterns_.contains({acl.resource_type, true, name.substr(0, length)})) return true;
    }
    return false;
  }

 private:
  std::set<std::tuple<int8_t, bool, std::string_view>> patterns_;  // resource type, prefixed, name
};

void add_acl_name(NameList& names, const image::AclEntry& acl) {
  names.add("{:.80} from {:.50} ({} on {} {}{:.80})", acl.principal, acl.host,
            security::name_of(static_cast<AclOperation>(acl.operation)),
            security::name_of(static_cast<AclResourceType>(acl.resource_type)), is_prefixed(acl) ? "prefix " : "",
            acl.resource_name);
}

bool allows_cluster_action(const image::AclEntry& acl) {
  const auto operation = static_cast<AclOperation>(acl.operation);
  return acl.resource_type == static_cast<int8_t>(AclResourceType::CLUSTER) &&
         acl.permission_type == static_cast<int8_t>(security::AclPermission::ALLOW) &&
         (operation == AclOperation::CLUSTER_ACTION || operation == AclOperation::ALL);
}

// A broker without CLUSTER_ACTION stops at once. Any principal that has the right may be a node's.
Result<void> check_nodes_keep_cluster_action(const Context& context) {
  const auto authorizer = security::Authorizer::configured(*context.settings.server);
  if (!authorizer) return {};
  std::set<std::string_view> keeping;
  for (const auto& [id, acl] : context.image.acls) {
    if (!is_for_network(acl) && allows_cluster_action(acl)) keeping.insert(acl.principal);
  }
  if (keeping.contains("User:*")) return {};
  NameList needed;
  for (const auto& [id, acl] : context.image.acls) {
    if (allows_cluster_action(acl) && !keeping.contains(acl.principal) && !authorizer->is_super_user(acl.principal))
      add_acl_name(needed, acl);
  }
  if (needed.empty()) return {};
  return fail(ErrorCode::INVALID_UPDATE_VERSION,
              "These ACLs have a network as their host, and removing them would stop the nodes that have ClusterAction "
              "from them: {}. Add ACLs without a network for these principals, or remove them with kafka-acls.sh "
              "first.",
              needed.text());
}

}  // namespace

Result<void> remove_network_acls(Downgrade& downgrade) {
  const Image& image = downgrade.context.image;
  const RemainingPatterns remaining(image);
  NameList denying, last, removed;
  bool is_about_cluster = false;
  for (const auto& [id, acl] : image.acls) {
    if (!is_for_network(acl)) continue;
    add_acl_name(acl.permission_type == static_cast<int8_t>(security::AclPermission::ALLOW) ? removed : denying, acl);
    if (!remaining.cover(acl)) add_acl_name(last, acl);
    is_about_cluster |= acl.resource_type == static_cast<int8_t>(AclResourceType::CLUSTER);
    wire::RemoveAccessControlEntryRecord record;
    record.id = id;
    downgrade.write(std::move(record));
  }
  if (!denying.empty()) {
    return fail(ErrorCode::INVALID_UPDATE_VERSION,
                "These DENY ACLs have a network as their host, and removing them would grant access: {}. Replace or "
                "remove them with kafka-acls.sh first.",
                denying.text());
  }
  if (!last.empty() && allows_everyone_without_acl(*downgrade.context.settings.server)) {
    return fail(ErrorCode::INVALID_UPDATE_VERSION,
                "These ACLs have a network as their host and are the last ones of their resources: {}. With "
                "allow.everyone.if.no.acl.found=true, removing them would grant access to everyone. Add an ACL without "
                "a network to each resource, or remove them with kafka-acls.sh first.",
                last.text());
  }
  TRY_VOID(check_nodes_keep_cluster_action(downgrade.context));
  std::string consequence = "These principals lose these rights.";
  if (is_about_cluster) consequence += " A node that has its rights on the cluster from one of them loses contact.";
  // The controller does not know the brokers' files.
  if (!last.empty())
    consequence +=
        " Some resources keep no ACL: a broker with allow.everyone.if.no.acl.found=true opens them to everyone.";
  downgrade.lose("AccessControlEntryRecord", "ACLs whose host is a network", removed, consequence);
  return {};
}

}  // namespace castellan::controller
