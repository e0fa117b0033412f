// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "client/admin/admin.h"

#include <algorithm>
#include <thread>

#include "common/base/backoff.h"
#include "protocol/wire/api.h"
#include "protocol/wire/messages/describe_cluster_request.h"
#include "protocol/wire/messages/describe_cluster_response.h"
#include "protocol/wire/messages/find_coordinator_request.h"
#include "protocol/wire/messages/find_coordinator_response.h"
#include "protocol/wire/messages/metadata_request.h"
#include "protocol/wire/messages/metadata_response.h"

namespace castellan::client::admin {
namespace {

constexpr std::chrono::milliseconds retry_backoff{100};
constexpr std::chrono::seconds connection_setup_max{10};
constexpr std::chrono::seconds spreading_max{1};
constexpr int8_t controller_endpoints = 2;

// Later versions have another form, and nothing that a tool needs. So one form does for old and new servers.
int16_t newest_version_used(int16_t key) {
  switch (static_cast<wire::ApiKey>(key)) {
    case wire::ApiKey::FIND_COORDINATOR: return 3;
    case wire::ApiKey::DELETE_TOPICS:
    case wire::ApiKey::INIT_PRODUCER_ID: return 5;
    case wire::ApiKey::OFFSET_FETCH: return 7;
    case wire::ApiKey::OFFSET_COMMIT: return 9;
    default: return INT16_MAX;
  }
}

Node node_at(int32_t id, const std::string& host, int32_t port, std::optional<std::string> rack = {}) {
  return {id, {host, static_cast<uint16_t>(port)}, std::move(rack)};
}

Result<Node> find_coordinator(Connection& any, const Route& route, Deadline deadline) {
  const wire::FindCoordinatorRequest request{.key = route.name, .key_type = route.kind == Route::Kind::transaction};
  const auto& info = wire::FindCoordinatorRequest::info();
  wire::FindCoordinatorResponse found;
  TRY_VOID(any.ask_message(info, &request, wire::FindCoordinatorResponse::info(), &found, 0, deadline,
                           newest_version_used(info.key)));
  TRY_VOID(outcome(found.error_code));
  return node_at(found.node_id, found.host, found.port);
}

Result<Node> find_controller(Connection& any, const Route& route, Deadline deadline) {
  const wire::DescribeClusterRequest request{.endpoint_type = controller_endpoints};
  TRY(const auto cluster, any.ask<wire::DescribeClusterResponse>(request, 1, deadline));
  TRY_VOID(outcome(cluster.error_code, cluster.error_message));
  const int32_t id = route.kind == Route::Kind::node ? route.number : cluster.controller_id;
  for (const auto& node : cluster.brokers) {
    if (node.broker_id == id) return node_at(id, node.host, node.port);
  }
  if (id < 0) return fail(ErrorCode::LEADER_NOT_AVAILABLE, "the quorum has no leader");
  return fail(ErrorCode::BROKER_NOT_AVAILABLE, "the cluster has no controller {}", id);
}

Result<Node> find_broker(Connection& any, const Route& route, Deadline deadline) {
  const bool leader = route.kind == Route::Kind::leader;
  wire::MetadataRequest request{.allow_auto_topic_creation = false};
  request.topics.emplace();
  if (leader) request.topics->push_back({.name = route.name});
  TRY(const auto metadata, any.ask<wire::MetadataResponse>(request, 4, deadline));
  int32_t id = leader ? -1 : route.number;
  for (const auto& topic : metadata.topics) {
    if (!error_retriable(static_cast<ErrorCode>(topic.error_code))) TRY_VOID(outcome(topic.error_code));
    for (const auto& partition : topic.partitions) {
      if (partition.partition_index == route.number) id = partition.leader_id;
    }
  }
  for (const auto& broker : metadata.brokers) {
    if (broker.node_id == id) return node_at(id, broker.host, broker.port);
  }
  if (!leader) return fail(ErrorCode::BROKER_NOT_AVAILABLE, "the cluster has no live broker {}", id);
  return fail(ErrorCode::LEADER_NOT_AVAILABLE, "{}-{} does not exist or has no leader", route.name, route.number);
}

}  // namespace

bool is_retriable(ErrorCode code) {
  using enum ErrorCode;
  constexpr ErrorCode passing[] = {
      NETWORK_EXCEPTION,      NOT_CONTROLLER,  NOT_LEADER_OR_FOLLOWER,    LEADER_NOT_AVAILABLE,
      BROKER_NOT_AVAILABLE,   NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE, COORDINATOR_LOAD_IN_PROGRESS,
      CONCURRENT_TRANSACTIONS};
  return std::ranges::find(passing, code) != std::end(passing);
}

Admin::Admin(ClusterOptions options) : options_(std::move(options)) {}

Admin::~Admin() = default;

int32_t Admin::timeout_ms() const {
  return static_cast<int32_t>(std::min(options_.timeout, options_.one_attempt) / std::chrono::milliseconds(1));
}

Result<Connection*> Admin::connection_to(const io::Endpoint& address, Deadline deadline) {
  auto& connection = connections_[address];
  if (!connection) {
    const auto setup = Deadline::in(std::min<Duration>(deadline.left(), connection_setup_max));
    TRY(connection, Connection::open(address, options_.client_id, setup, options_.make_transport));
  }
  return connection.get();
}

// The first address that responds. The error is one worth another attempt, if any address has such a one.
Result<Connection*> Admin::bootstrap_connection(Deadline deadline) {
  std::optional<Error> error;
  for (size_t tried = 0; tried < options_.bootstrap.size() && !(error && deadline.over()); ++tried, ++bootstrap_) {
    const io::Endpoint& address = options_.bootstrap[bootstrap_ % options_.bootstrap.size()];
    auto connection = connection_to(address, deadline);
    if (connection && !options_.controllers && !(*connection)->has_api(wire::MetadataRequest::info().key)) {
      trouble_ = address_text(address.host, address.port) + " is a controller's listener, not a broker's";
      connection = fail(ErrorCode::UNSUPPORTED_VERSION, "The node does not support METADATA");
    }
    if (connection || connection.error().code == ErrorCode::SASL_AUTHENTICATION_FAILED) return connection;
    if (!error || error_retriable(connection.error().code)) error = connection.error();
  }
  return unexpected(error.value_or(Error{ErrorCode::INVALID_CONFIG, "no address is given"}));
}

Result<Node> Admin::find(const Route& route, Deadline deadline) {
  TRY(Connection* const any, bootstrap_connection(deadline));
  const bool coordinator = route.kind == Route::Kind::group || route.kind == Route::Kind::transaction;
  auto node = (options_.controllers ? find_controller
               : coordinator        ? find_coordinator
                                    : find_broker)(*any, route, deadline);
  if (!node) {  // another may know more
    connections_[any->to()].reset();
    ++bootstrap_;
  }
  return node;
}

Result<Connection*> Admin::connection_for(const Route& route, Deadline deadline) {
  using enum Route::Kind;
  if (options_.controllers && route.kind != controller && route.kind != node) {
    return fail(ErrorCode::UNSUPPORTED_ENDPOINT_TYPE,
                "This Admin API is not yet supported when communicating directly with the controller quorum.");
  }
  if (!options_.controllers && (route.kind == broker || route.kind == controller))
    return bootstrap_connection(deadline);
  TRY(responder_, find(route, deadline));
  auto connection = connection_to(responder_.address, deadline);
  if (connection) return connection;
  const Error& error = connection.error();
  return fail(error.code == ErrorCode::INVALID_CONFIG ? ErrorCode::NETWORK_EXCEPTION : error.code, error.cause,
              "{}; that is the address that node {} advertises", error.message, responder_.id);
}

Result<void> Admin::attempt(const Route& route, const wire::MessageInfo& info, const void* request, ResponseSlot& slot,
                            Deadline deadline) {
  TRY(Connection* const connection, connection_for(route, deadline));
  auto asked = connection->ask_message(info, request, *wire::find_api(info.key)->response, slot.emptied(), 0, deadline,
                                       newest_version_used(info.key));
  if (asked) return is_retriable(static_cast<ErrorCode>(slot.code())) ? outcome(slot.code()) : asked;
  if (asked.error().code != ErrorCode::UNSUPPORTED_VERSION) {
    connections_[connection->to()].reset();
    ++bootstrap_;
  }
  return asked;
}

Result<void> Admin::ask_message(std::string_view call, const Route& route, const wire::MessageInfo& info,
                                const void* request, ResponseSlot& slot) {
  const auto deadline = Deadline::in(options_.timeout);
  for (;;) {
    trouble_.clear();
    auto done =
        attempt(route, info, request, slot, Deadline::in(std::min<Duration>(options_.one_attempt, deadline.left())));
    if (done || route.once) return done;
    if (!is_retriable(done.error().code) && done.error().code != ErrorCode::REQUEST_TIMED_OUT) return done;
    TRY_VOID(pause(call, done.error(), deadline));
  }
}

Result<void> Admin::pause(std::string_view call, const Error& why, Deadline deadline) {
  if (deadline.left() <= 2 * retry_backoff) {  // an attempt without time would hide the reason
    trouble_ = why.message;
    return fail(ErrorCode::REQUEST_TIMED_OUT, why.cause, "Timed out waiting for a node assignment. Call: {}", call);
  }
  options_.waiting(why, deadline);
  std::this_thread::sleep_for(retry_backoff);
  return {};
}

Result<std::vector<Node>> Admin::nodes(bool once) {
  const Route route{.kind = Route::Kind::controller, .once = once};
  std::vector<Node> nodes;
  if (options_.controllers) {
    const wire::DescribeClusterRequest request{.endpoint_type = controller_endpoints};
    TRY(const auto cluster, ask<wire::DescribeClusterResponse>("listNodes", route, request));
    for (const auto& node : cluster.brokers) nodes.push_back(node_at(node.broker_id, node.host, node.port, node.rack));
    return nodes;
  }
  wire::MetadataRequest request;
  request.topics.emplace();
  TRY(const auto metadata, ask<wire::MetadataResponse>("listNodes", route, request, [](const auto& response) {
        return static_cast<int16_t>(response.brokers.empty() ? ErrorCode::BROKER_NOT_AVAILABLE : ErrorCode::NONE);
      }));
  for (const auto& node : metadata.brokers) nodes.push_back(node_at(node.node_id, node.host, node.port, node.rack));
  return nodes;
}

Result<Ids> Admin::node_ids() {
  TRY(const auto all, nodes());
  Ids ids;
  for (const Node& node : all) ids.push_back(node.id);
  return ids;
}

void Admin::until_known(const std::function<Result<bool>(const Route&)>& knows) {
  if (options_.controllers) return;
  const auto deadline = Deadline::in(spreading_max);
  const Duration usual = std::exchange(options_.one_attempt, spreading_max);
  for (const Node& node : nodes(true).value_or(std::vector<Node>())) {
    for (int retries = 0; !deadline.over() && !knows(Route::node_once(node.id)).value_or(true); ++retries) {
      std::this_thread::sleep_for(exponential_backoff(retries, std::chrono::milliseconds(1), deadline.left()));
    }
  }
  options_.one_attempt = usual;
}

}  // namespace castellan::client::admin
