// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Whether the quorum's settings agree with each other, and with the kind of quorum that the directory belongs to.

#include "tools/doctor/checks.h"

namespace castellan::cli::doctor {
namespace {

void check_static_voters(const config::ServerConfig& config, Report& report) {
  std::map<std::string, NodeId> owners;
  for (const auto& [id, voter] : config.static_voters) {
    const auto [owner, is_new] = owners.emplace(address_text(voter.host, voter.port), id);
    if (is_new) continue;
    report.error("quorum-settings",
                 fmt::format("controller.quorum.voters has the address {} for both node {} and node {}", owner->first,
                             owner->second, id),
                 "Give each voter the address of its own controller listener");
  }
  const auto own = config.static_voters.find(config.node_id);
  if (own == config.static_voters.end()) return;
  const auto has_port = [&](const auto& listeners) {
    return std::ranges::contains(listeners, own->second.port, &config::Listener::port);
  };
  if (has_port(config.controller_listeners)) return;
  report.add(has_port(config.broker_listeners) ? Severity::error : Severity::warning, "quorum-settings",
             fmt::format("controller.quorum.voters has port {} for this node, but its controller listener has port {}",
                         own->second.port, config.controller_listeners.front().port),
             "Use the controller listener's port in controller.quorum.voters on every node");
}

}  // namespace

void check_quorum_settings(const Subject& subject, Report& report) {
  const config::ServerConfig& config = subject.config;
  const StoredMetadata& stored = subject.stored;
  const bool is_dynamic = stored.kraft_version > 0;
  if (!config.static_voters.empty() && is_dynamic) {
    report.warning("static-voters",
                   "controller.quorum.voters is set, but this directory belongs to a dynamic quorum (kraft.version 1). "
                   "The voters come from the metadata log, not from the setting",
                   "Replace controller.quorum.voters with controller.quorum.bootstrap.servers on every node");
  } else if (!config.static_voters.empty()) {
    check_static_voters(config, report);
  } else if (config.is_controller && !is_dynamic && (stored.has_records || stored.has_snapshot) &&
             stored.corruption.empty()) {
    report.error("static-voters",
                 "This directory belongs to a static quorum (kraft.version 0), but controller.quorum.voters is not "
                 "set. The controller does not know the voters",
                 "Set controller.quorum.voters again. To make the quorum dynamic, first run: kafka-features.sh upgrade "
                 "--feature kraft.version=1");
  }
  const raft::Voter* own = stored.voters.find(config.node_id);
  if (own == nullptr || !subject.directory_id ||
      stored.voters.contains({config.node_id, DirectoryId(*subject.directory_id)}))
    return;
  if (!config.is_controller) {
    return report.error("node-id",
                        fmt::format("This broker has node.id {}, which belongs to a controller", config.node_id),
                        "Give the broker an id that no other node has, and format its directories again");
  }
  const bool is_only_voter = stored.voters.size() == 1;
  report.add(
      is_only_voter ? Severity::error : Severity::warning, "not-a-voter",
      fmt::format("The quorum knows node {} by the directory id {}, but this directory has {}. The node does not vote",
                  config.node_id, own->key.directory, *subject.directory_id),
      is_only_voter ? "No leader can be elected. Restore that directory.id in meta.properties, or stop this node and "
                      "run: castellan quorum recover --config " +
                          subject.file
                    : "If the disk was replaced, run kafka-metadata-quorum.sh remove-controller for the old id, then "
                      "add-controller");
}

}  // namespace castellan::cli::doctor
