// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Contacts the brokers that the node's metadata names, as a follower would.

#include "protocol/wire/messages/describe_cluster_request.h"
#include "protocol/wire/messages/describe_cluster_response.h"
#include "tools/doctor/checks.h"

namespace castellan::cli::doctor {
namespace {

Result<void> contact_broker(const io::Endpoint& address, const Subject& subject) {
  const auto deadline = client::Deadline::in(subject.timeout);
  TRY(const auto connection, client::Connection::open(address, "castellan-doctor", deadline, *subject.to_brokers));
  TRY(const auto cluster, connection->ask<wire::DescribeClusterResponse>(wire::DescribeClusterRequest(), 0, deadline));
  if (cluster.error_code != 0 || cluster.cluster_id == subject.cluster_id) return {};
  return fail(ErrorCode::INCONSISTENT_CLUSTER_ID, "the address belongs to the cluster {}", cluster.cluster_id);
}

}  // namespace

void check_brokers(const Subject& subject, Report& report) {
  // The metadata of a stopped node can be old.
  if (!subject.running || !subject.to_brokers) return;
  const std::string& listener = subject.config.inter_broker_listener_name;
  std::map<io::Endpoint, NodeId> owners;
  for (const auto& [id, broker] : subject.stored.image.cluster.brokers) {
    if (broker.fenced) continue;
    const image::Endpoint* endpoint = broker.endpoint(listener);
    if (endpoint == nullptr) {
      report.error("listener",
                   fmt::format("Broker {} has no listener {}, so this broker cannot replicate from it", id, listener),
                   "Use the same inter.broker.listener.name on every broker");
      continue;
    }
    const std::string address = address_text(endpoint->host, endpoint->port);
    if (const auto [owner, is_new] = owners.emplace(io::Endpoint{endpoint->host, endpoint->port}, id); !is_new) {
      report.error("advertised-address",
                   fmt::format("The brokers {} and {} both advertise {}", owner->second, id, address),
                   "Give each broker its own address in advertised.listeners");
    } else if (const auto contacted = contact_broker(owner->first, subject); !contacted) {
      report.error("broker-unreachable",
                   fmt::format("Broker {} cannot be reached at its advertised address {}: {}", id, address,
                               contacted.error().message),
                   "Check that broker's advertised.listeners, the firewall, and the security settings of the "
                   "inter-broker listener");
    }
  }
}

}  // namespace castellan::cli::doctor
