// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/shell/registration_text.h"

namespace castellan::cli {
namespace {

template <class List, class Text>
std::string listed(const List& list, Text text) {
  std::string out = "[";
  for (const auto& each : list) {
    if (out.size() > 1) out += ", ";
    out += text(each);
  }
  return out + "]";
}

std::string nodes_text(std::span<const NodeId> nodes) {
  return listed(nodes, [](NodeId node) { return std::to_string(node.value); });
}
std::string directories_text(const std::vector<DirectoryId>& directories) {
  return listed(directories, [](DirectoryId directory) { return directory.value.text(); });
}

// The name that an enumeration of Kafka's has for a number on the wire.
std::string name_of(std::span<const std::string_view> names, int number) {
  return number >= 0 && static_cast<size_t>(number) < names.size() ? std::string(names[static_cast<size_t>(number)]) : "UNKNOWN";
}

std::string endpoints_text(std::vector<image::Endpoint> endpoints) {
  static constexpr std::string_view protocols[] = {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"};
  std::ranges::sort(endpoints, {}, &image::Endpoint::name);
  return listed(endpoints, [](const image::Endpoint& endpoint) {
    return fmt::format("Endpoint(listenerName='{}', securityProtocol={}, host='{}', port={})", endpoint.name, name_of(protocols, endpoint.security_protocol), endpoint.host, endpoint.port);
  });
}

std::string features_text(const image::SupportedFeatures& features) {
  std::vector<std::string> parts;
  for (const auto& [name, range] : features) {
    const std::string levels = range.min == range.max ? std::to_string(range.min) : range.max == INT16_MAX ? fmt::format("{}+", range.min) : fmt::format("{}-{}", range.min, range.max);
    parts.push_back(fmt::format("{}: {}", name, levels));
  }
  return fmt::format("{{{}}}", fmt::join(parts, ", "));
}

std::string hexadecimal(const Bytes& bytes) { return fmt::format("{:02x}", fmt::join(bytes, "")); }

std::string escaped(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '\\' || c == '(' || c == ')') out += '\\';
    out += c;
  }
  return out;
}

}  // namespace

std::string registration_text(const image::BrokerRegistration& broker) {
  return fmt::format(
      "BrokerRegistration(id={}, epoch={}, incarnationId={}, listeners={}, supportedFeatures={}, rack={}, fenced={}, inControlledShutdown={}, isMigratingZkBroker={}, directories={}, "
      "cordonedDirectories={})",
      broker.id.value, broker.epoch.value, broker.incarnation_id.value.text(), endpoints_text(broker.endpoints), features_text(broker.features),
      broker.rack ? fmt::format("Optional[{}]", *broker.rack) : "Optional.empty", broker.fenced, broker.in_controlled_shutdown, broker.is_migrating_zk_broker,
      directories_text(broker.log_dirs), broker.cordoned_log_dirs ? directories_text(*broker.cordoned_log_dirs) : "null");
}

std::string registration_text(const image::ControllerRegistration& controller) {
  return fmt::format("ControllerRegistration(id={}, incarnationId={}, zkMigrationReady={}, listeners={}, supportedFeatures={})", controller.id.value,
                     controller.incarnation_id.value.text(), controller.zk_migration_ready, endpoints_text(controller.endpoints), features_text(controller.features));
}

std::string registration_text(const image::Partition& partition) {
  const bool recovered = partition.recovery() == image::LeaderRecoveryState::RECOVERED;
  return fmt::format(
      "PartitionRegistration(replicas={}, directories={}, isr={}, removingReplicas={}, addingReplicas={}, elr={}, lastKnownElr={}, leader={}, leaderRecoveryState={}, leaderEpoch={}, "
      "partitionEpoch={})",
      nodes_text(partition.replicas()), directories_text(partition.directories()), nodes_text(partition.isr()), nodes_text(partition.removing()), nodes_text(partition.adding()),
      nodes_text(partition.elr()), nodes_text(partition.last_known_elr()), partition.leader().value, recovered ? "RECOVERED" : "RECOVERING", partition.leader_epoch().value,
      partition.partition_epoch());
}

std::string acl_text(const image::AclEntry& entry) {
  static constexpr std::string_view resources[] = {"UNKNOWN", "ANY", "TOPIC", "GROUP", "CLUSTER", "TRANSACTIONAL_ID", "DELEGATION_TOKEN", "USER"};
  static constexpr std::string_view patterns[] = {"UNKNOWN", "ANY", "MATCH", "LITERAL", "PREFIXED"};
  static constexpr std::string_view operations[] = {"UNKNOWN",        "ANY",          "ALL",           "READ",           "WRITE",           "CREATE",          "DELETE",         "ALTER",
                                                    "DESCRIBE",       "CLUSTER_ACTION", "DESCRIBE_CONFIGS", "ALTER_CONFIGS", "IDEMPOTENT_WRITE", "CREATE_TOKENS", "DESCRIBE_TOKENS", "TWO_PHASE_COMMIT"};
  static constexpr std::string_view permissions[] = {"UNKNOWN", "ANY", "DENY", "ALLOW"};
  return fmt::format("StandardAcl[resourceType={}, resourceName={}, patternType={}, principal={}, host={}, operation={}, permissionType={}]", name_of(resources, entry.resource_type),
                     entry.resource_name, name_of(patterns, entry.pattern_type), entry.principal, entry.host, name_of(operations, entry.operation),
                     name_of(permissions, entry.permission_type));
}

std::string credential_text(const image::ScramCredential& credential) {
  return fmt::format("ScramCredentialData(salt={}, storedKey={}, serverKey={}, iterations={})", hexadecimal(credential.salt), hexadecimal(credential.stored_key),
                     hexadecimal(credential.server_key), credential.iterations);
}

// The brackets are Kafka's.
std::string token_text(const std::string& id, const image::DelegationToken& token) {
  return fmt::format("DelegationTokenDatatokenId={}(owner={}(tokenRequester={}(renewers={}, issueTimestamp={}, maxTimestamp={}), expiryTimestamp={}", id, token.owner, token.requester,
                     fmt::join(token.renewers, " "), token.issued.milliseconds, token.max.milliseconds, token.expires.milliseconds);
}

std::string entity_text(const image::QuotaEntity& entity) {
  std::vector<std::string> parts;
  for (const auto& [type, name] : {std::pair("client-id", "clientId"), std::pair("ip", "ip"), std::pair("user", "user")}) {
    const auto found = entity.find(type);
    if (found != entity.end()) parts.push_back(fmt::format("{}({})", name, escaped(found->second.value_or(""))));
  }
  return fmt::format("{}", fmt::join(parts, "_"));
}

}  // namespace castellan::cli
