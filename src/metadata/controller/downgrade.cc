// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/downgrade.h"

#include <algorithm>

#include "common/base/upper_case.h"
#include "common/config/alter.h"
#include "common/config/security_settings.h"
#include "metadata/controller/feature_support.h"
#include "metadata/image/snapshot.h"

namespace castellan::controller {
namespace {

using image::MetadataVersion;

constexpr int16_t unregistration_level = 33;  // 4.4-IV2, which has UnregisterControllerRecord

void remove_cordoned_settings(Downgrade& downgrade) {
  constexpr config::AnyKey key = "cordoned.log.dirs";
  NameList settings;
  for (const auto& [resource, values] : downgrade.context.image.configs.resources) {
    const auto found = values.map->find(key);
    if (resource.type != static_cast<int8_t>(config::ResourceType::BROKER) || found == values.map->end()) continue;
    settings.add("{} of broker {}", found->second, resource.name.empty() ? "<default>" : resource.name);
    wire::ConfigRecord record;
    record.resource_type = resource.type;
    record.resource_name = resource.name;
    record.name = key;
    record.value.reset();
    downgrade.write(std::move(record));
  }
  downgrade.lose("ConfigRecord", "cordoned.log.dirs settings", settings);
}

// The new record has the same epoch, incarnation and fencing, so the broker keeps its session and its partitions.
void rewrite_broker_registrations(Downgrade& downgrade) {
  NameList cordoned, directories;
  for (const auto& [id, broker] : downgrade.context.image.cluster.brokers) {
    const bool has_cordoned = broker.cordoned_log_dirs && !downgrade.target.cordoned_log_dirs_supported();
    const bool has_directories = !broker.log_dirs.empty() && !downgrade.target.directory_assignment_supported();
    const bool is_migrating = broker.is_migrating_zk_broker && !downgrade.target.migration_supported();
    if (!has_cordoned && !has_directories && !is_migrating) continue;
    if (has_cordoned && !broker.cordoned_log_dirs->empty()) cordoned.add("broker {}", id);
    if (has_directories) directories.add("broker {}", id);
    MetadataRecord record = image::broker_record(broker, downgrade.target);
    downgrade.write(std::move(record.message), record.version);
  }
  downgrade.lose("RegisterBrokerRecord", "lists of cordoned log directories", cordoned,
                 "These directories take new replicas again.");
  downgrade.lose("RegisterBrokerRecord", "log directory ids", directories,
                 "Brokers register them again after an upgrade.");
}

Result<void> remove_controller_registrations(Downgrade& downgrade) {
  const auto& controllers = downgrade.context.image.cluster.controllers;
  if (controllers.empty()) return {};
  // Software that supports the level can read the record, whichever level is finalized.
  const auto readable = check_level_supported(downgrade.context, image::metadata_version_feature, unregistration_level,
                                              downgrade.departed);
  if (!readable) {
    return fail(ErrorCode::INVALID_UPDATE_VERSION,
                "Controller registrations are removed by UnregisterControllerRecord, so every node must support "
                "metadata.version {} (4.4-IV2). {} Or downgrade no lower than 3.7-IV0.",
                unregistration_level, readable.error().message);
  }
  NameList names;
  for (const auto& [id, controller] : controllers) {
    names.add("controller {}", id);
    wire::UnregisterControllerRecord record;
    record.controller_id = id.value;
    downgrade.write(std::move(record));
  }
  downgrade.lose("RegisterControllerRecord", "controller registrations", names,
                 "Admin clients can no longer use --bootstrap-controller.");
  return {};
}

void remove_delegation_tokens(Downgrade& downgrade) {
  NameList names;
  for (const auto& [id, token] : downgrade.context.image.delegation_tokens) {
    names.add("{} of {}", id, token.owner);
    wire::RemoveDelegationTokenRecord record;
    record.token_id = id;
    downgrade.write(std::move(record));
  }
  downgrade.lose("DelegationTokenRecord", "delegation tokens", names, "Their clients can no longer log in.");
}

// Whether nodes log in with SCRAM on a listener: this node does, or the listener has no other mechanism.
bool nodes_use_scram(const config::ServerConfig& server, const std::string& listener, config::TextKey mechanism_key) {
  const auto protocol = server.protocol_of_listener.find(listener);
  if (protocol == server.protocol_of_listener.end()) return false;
  if (!config::security_protocol_name(protocol->second).starts_with("SASL")) return false;
  const auto is_scram = [](std::string_view mechanism) { return mechanism.starts_with("SCRAM-"); };
  if (is_scram(server.values.text(mechanism_key))) return true;
  const auto settings = config::SecuritySettings::of(server.given, listener);
  return settings && std::ranges::all_of(settings->list("sasl.enabled.mechanisms"), is_scram);
}

// A quorum whose voters cannot log in elects no leader, so no upgrade could undo the downgrade. The controller knows
// only its own settings.
Result<void> check_nodes_need_no_scram(const config::ServerConfig& server) {
  const auto check = [&](const std::string& listener, config::TextKey mechanism_key) -> Result<void> {
    if (!nodes_use_scram(server, listener, mechanism_key)) return {};
    return fail(ErrorCode::INVALID_UPDATE_VERSION,
                "Nodes log in to each other with SCRAM on listener {}, and removing the credentials would lock them "
                "out. Change {} and the listener's sasl.enabled.mechanisms on every node first, or downgrade no lower "
                "than 3.5-IV2.",
                listener, mechanism_key);
  };
  TRY_VOID(check(upper_case(server.controller_listener_names.front()), "sasl.mechanism.controller.protocol"));
  if (!server.is_broker) return {};
  return check(server.inter_broker_listener_name, "sasl.mechanism.inter.broker.protocol");
}

Result<void> remove_scram_credentials(Downgrade& downgrade) {
  if (downgrade.context.image.scram.empty() || planted(Fault::downgrade_keeps_credentials)) return {};
  TRY_VOID(check_nodes_need_no_scram(*downgrade.context.settings.server));
  NameList names;
  for (const auto& [user, credential] : downgrade.context.image.scram) {
    names.add("{} (SCRAM-SHA-{})", user.name, user.mechanism == 1 ? 256 : 512);
    wire::RemoveUserScramCredentialRecord record;
    record.name = user.name;
    record.mechanism = user.mechanism;
    downgrade.write(std::move(record));
  }
  downgrade.lose("UserScramCredentialRecord", "SCRAM credentials", names,
                 "These users can no longer log in. Nodes that log in to each other with SCRAM lose contact.");
  return {};
}

}  // namespace

void Downgrade::lose(std::string_view record_type, std::string_view what, const NameList& names,
                     std::string_view consequence) {
  if (names.empty()) return;
  losses.push_back(fmt::format("{}: {} ({}): {}.{}{}", record_type, what, names.count(), names.text(),
                               consequence.empty() ? "" : " ", consequence));
}

Result<void> plan_downgrade(Downgrade& downgrade) {
  const bool disables_elr = downgrade.context.elr_enabled() && !downgrade.elr_stays;
  // Other software may have disabled the feature and left the lists in the partitions.
  if (disables_elr || downgrade.drops(&MetadataVersion::elr_supported))
    TRY_VOID(remove_eligible_leader_replicas(downgrade));
  if (downgrade.target >= downgrade.context.metadata_version()) return {};

  if (downgrade.drops(&MetadataVersion::cidr_acls_supported)) TRY_VOID(remove_network_acls(downgrade));
  if (downgrade.drops(&MetadataVersion::cordoned_log_dirs_supported)) remove_cordoned_settings(downgrade);
  if (downgrade.drops(&MetadataVersion::directory_assignment_supported))
    TRY_VOID(remove_directory_assignments(downgrade));
  rewrite_broker_registrations(downgrade);
  if (downgrade.drops(&MetadataVersion::controller_registration_supported))
    TRY_VOID(remove_controller_registrations(downgrade));
  if (downgrade.drops(&MetadataVersion::delegation_tokens_supported)) remove_delegation_tokens(downgrade);
  if (downgrade.drops(&MetadataVersion::scram_supported)) TRY_VOID(remove_scram_credentials(downgrade));
  return {};
}

bool may_lose_metadata(MetadataVersion current, MetadataVersion target) {
  // Two levels changed the records and store nothing new. 3.4-IV0 added the migration from ZooKeeper, which no
  // supported release has. 4.4-IV2 added a record that only removes.
  constexpr int16_t migration_level = 8;
  for (MetadataVersion upper = current; upper > target;) {
    const MetadataVersion lower = *MetadataVersion::from_level(static_cast<int16_t>(upper.level() - 1));
    const bool stores_nothing = upper.level() == migration_level || upper.level() == unregistration_level;
    if (!stores_nothing && image::metadata_changed_between(upper, lower)) return true;
    upper = lower;
  }
  return false;
}

}  // namespace castellan::controller
