// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Contacts the brokers that the node's metadata names, as a follower would.

#include "protocol/wire/messages/describe_cluster_request.h"
#include "protocol/wire/messages/describe_cluster_response.h"
#include "protocol/wire/messages/fetch_request.h"
#include "protocol/wire/messages/fetch_response.h"
#include "tools/doctor/checks.h"

namespace castellan::cli::doctor {
namespace {

// The topic cannot exist, so the leader notes nothing about this follower.
Result<void> fetch_as_follower(client::Connection& connection, NodeId follower, client::Deadline deadline) {
  constexpr int16_t version_with_names = 12;
  wire::FetchRequest request{.replica_id = follower.value};
  request.topics.emplace_back().topic = "castellan doctor";
  request.topics.front().partitions.emplace_back();
  wire::FetchResponse response;
  TRY_VOID(connection.ask_message(wire::FetchRequest::info(), &request, wire::FetchResponse::info(), &response,
                                  version_with_names, deadline, version_with_names));
  auto code = static_cast<ErrorCode>(response.error_code);
  for (const auto& topic : response.responses) {
    for (const auto& partition : topic.partitions) code = static_cast<ErrorCode>(partition.error_code);
  }
  if (code != ErrorCode::TOPIC_AUTHORIZATION_FAILED && code != ErrorCode::CLUSTER_AUTHORIZATION_FAILED) return {};
  return fail(ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "{}", error_name(code));
}

Result<void> contact_broker(NodeId id, const io::Endpoint& address, const Subject& subject) {
  const auto deadline = client::Deadline::in(subject.timeout);
  TRY(const auto connection, client::Connection::open(address, "castellan-doctor", deadline, *subject.to_brokers));
  TRY(const auto cluster, connection->ask<wire::DescribeClusterResponse>(wire::DescribeClusterRequest(), 0, deadline));
  if (cluster.error_code == 0 && !subject.cluster_id.empty() && cluster.cluster_id != subject.cluster_id)
    return fail(ErrorCode::INCONSISTENT_CLUSTER_ID, "the address belongs to the cluster {}", cluster.cluster_id);
  return id == subject.config.node_id ? Result<void>{}
                                      : fetch_as_follower(*connection, subject.config.node_id, deadline);
}

bool names_loopback(const image::Endpoint* endpoint) {
  return endpoint && (endpoint->host == "localhost" || endpoint->host == "127.0.0.1" || endpoint->host == "::1");
}

void check_broker(NodeId id, const io::Endpoint& address, Subject& subject, Report& report) {
  const auto contacted = contact_broker(id, address, subject);
  if (contacted && id == subject.config.node_id) subject.own_address = address;
  if (contacted) return;
  if (contacted.error().code == ErrorCode::CLUSTER_AUTHORIZATION_FAILED) {
    return report.error(
        "authorization",
        fmt::format(
            "Broker {} denies this node CLUSTER_ACTION on listener {}, so this broker cannot replicate from it{}", id,
            subject.config.inter_broker_listener_name, subject.identity_at_brokers),
        "Add this node's principal on that listener to super.users on every broker. If the listener has no "
        "authentication, the principal is that of every client: give the brokers a listener with TLS or SASL");
  }
  subject.unreachable_brokers[id.value] = contacted.error().message;
  report.error("broker-unreachable",
               fmt::format("Broker {} cannot be reached at its advertised address {}: {}", id,
                           address_text(address.host, address.port), contacted.error().message),
               "Check that broker's advertised.listeners, the firewall, and the security settings of the "
               "inter-broker listener");
}

}  // namespace

bool AdvertisedAddresses::add(int32_t id, const io::Endpoint& address, Report& report) {
  const int32_t owner = owners_.emplace(address, id).first->second;
  if (owner == id) return true;
  report.error("advertised-address",
               fmt::format("The brokers {} and {} both advertise {}, so requests for one of them reach the other",
                           owner, id, address_text(address.host, address.port)),
               "Give each broker its own address in advertised.listeners. One load balancer for all of them serves "
               "only as the bootstrap address");
  return false;
}

void check_brokers(Subject& subject, Report& report) {
  // The metadata of a stopped node can be old.
  if (!subject.running || !subject.to_brokers) return;
  const std::string& listener = subject.config.inter_broker_listener_name;
  AdvertisedAddresses addresses;
  bool has_shared_address = false;
  for (const auto& [id, broker] : subject.stored.image.cluster.brokers) {
    if (broker.fenced) continue;
    for (const image::Endpoint& endpoint : broker.endpoints) {
      const io::Endpoint address{endpoint.host, endpoint.port};
      const bool is_between_brokers = &endpoint == broker.endpoint(listener);
      // Each machine may have such a listener for its own tools.
      if (names_loopback(&endpoint) && !names_loopback(broker.endpoint(listener))) continue;
      if (!addresses.add(id.value, address, report)) has_shared_address = true;
      else if (is_between_brokers) check_broker(id, address, subject, report);
    }
    if (broker.endpoint(listener) != nullptr) continue;
    report.error("listener",
                 fmt::format("Broker {} has no listener {}, so this broker cannot replicate from it", id, listener),
                 "Use the same inter.broker.listener.name on every broker");
  }
  if (has_shared_address) subject.own_address.reset();
}

}  // namespace castellan::cli::doctor
