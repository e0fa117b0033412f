// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// ACLs whose host is a network, which need metadata.version 4.4-IV1. A downgrade may take rights away. It never grants
// one, and it never takes away the rights that nodes and the requesting administrator need.

#include "common/base/trimmed.h"
#include "common/base/upper_case.h"
#include "metadata/authorizer/address_range.h"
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

bool allows_on_cluster(const image::AclEntry& acl, AclOperation wanted) {
  constexpr std::string_view cluster = "kafka-cluster";
  const auto operation = static_cast<AclOperation>(acl.operation);
  const bool matches = is_prefixed(acl) ? cluster.starts_with(acl.resource_name)
                                        : acl.resource_name == cluster || acl.resource_name == "*";
  return acl.resource_type == static_cast<int8_t>(AclResourceType::CLUSTER) && matches &&
         acl.permission_type == static_cast<int8_t>(security::AclPermission::ALLOW) &&
         (operation == wanted || operation == AclOperation::ALL);
}

// The network ACLs whose removal takes that right on the cluster from some address. The controller does not know the
// addresses that nodes connect from, so an ACL for one address replaces only a network of that one address.
std::vector<const image::AclEntry*> irreplaceable_acls(const Image& image, AclOperation operation) {
  using security::AddressRange;
  std::multimap<std::string_view, std::string_view> remaining_hosts;  // by principal
  for (const auto& [id, acl] : image.acls) {
    if (!is_for_network(acl) && allows_on_cluster(acl, operation)) remaining_hosts.emplace(acl.principal, acl.host);
  }
  const auto keeps = [&](std::string_view principal, const std::optional<AddressRange>& network) {
    const auto [first, last] = remaining_hosts.equal_range(principal);
    return std::any_of(first, last, [&](const auto& entry) {
      return entry.second == "*" || (network && AddressRange::parse(entry.second) == network);
    });
  };
  std::vector<const image::AclEntry*> found;
  for (const auto& [id, acl] : image.acls) {
    if (!is_for_network(acl) || !allows_on_cluster(acl, operation)) continue;
    const auto network = AddressRange::parse(acl.host);
    if (!keeps(acl.principal, network) && !keeps("User:*", network)) found.push_back(&acl);
  }
  return found;
}

// A broker without CLUSTER_ACTION stops at once. Any principal that has the right may be a node's. An administrator
// without ALTER can neither restore an ACL nor raise the level again.
Result<void> check_cluster_rights_stay(const Context& context) {
  const auto authorizer = security::Authorizer::configured(*context.settings.server);
  if (!authorizer) return {};
  const auto refuse = [](std::string_view effect, const NameList& acls) {
    return fail(ErrorCode::INVALID_UPDATE_VERSION,
                "These ACLs have a network as their host, and removing them would {} from them: {}. Add ACLs without a "
                "network for these principals: either for the host *, or for each address in use. In the second case, "
                "also remove the listed ACLs with kafka-acls.sh first.",
                effect, acls.text());
  };
  NameList of_nodes, of_administrator;
  for (const image::AclEntry* acl : irreplaceable_acls(context.image, AclOperation::CLUSTER_ACTION)) {
    if (!authorizer->is_super_user(acl->principal)) add_acl_name(of_nodes, *acl);
  }
  if (!of_nodes.empty()) return refuse("stop the nodes that have ClusterAction", of_nodes);
  if (authorizer->is_super_user(context.principal)) return {};
  for (const image::AclEntry* acl : irreplaceable_acls(context.image, AclOperation::ALTER)) {
    if (acl->principal == context.principal || acl->principal == "User:*") add_acl_name(of_administrator, *acl);
  }
  if (!of_administrator.empty()) return refuse("lock out this request's principal, which has Alter", of_administrator);
  return {};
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
  TRY_VOID(check_cluster_rights_stay(downgrade.context));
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
