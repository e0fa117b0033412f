// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/service/former_coordinators.h"

#include "coordinator/service/peers.h"
#include "protocol/wire/messages/api_versions_request.h"
#include "protocol/wire/messages/api_versions_response.h"
#include "protocol/wire/messages/write_txn_markers_request.h"
#include "replica/manager/context.h"
#include "replica/manager/topic_names.h"

namespace castellan::coordinator {

namespace {

constexpr std::chrono::seconds former_coordinator_timeout{1};

// The requests by which another broker hands a group over (coordinator/service/group_handover.h) must pass.
bool is_handover(const group::ApiRequest& request) {
  return request.client_id.starts_with("broker-") && request.client_id.ends_with("-fetcher-0");
}

// An earlier release describes the group, unless it is starting or shutting down. This one asks for a retry until it
// has handed the group over. Then it responds with NOT_COORDINATOR, as Apache Kafka does.
bool still_has(const wire::DescribeGroupsResponse::DescribedGroup& group, bool is_earlier_release) {
  switch (static_cast<ErrorCode>(group.error_code)) {
    case ErrorCode::NONE: return group.group_state != "Dead";
    case ErrorCode::COORDINATOR_LOAD_IN_PROGRESS: return true;
    case ErrorCode::NOT_COORDINATOR:
    case ErrorCode::COORDINATOR_NOT_AVAILABLE: return is_earlier_release;
    default: return false;
  }
}

}  // namespace

void FormerCoordinators::on_image() {
  const auto* topic = context_.image().topics.by_name(store::offsets_topic);
  if (!topic) return;
  for (const auto& [index, partition] : topic->partitions) {
    if (partition.replicas().size() == 1 && partition.leader() != context_.node_id) check_release(partition.leader());
  }
}

void FormerCoordinators::check_release(NodeId broker) {
  const auto* registered = context_.image().cluster.broker(broker);
  if (!registered || known_[broker].checked == registered->incarnation_id) return;
  known_[broker].checked = registered->incarnation_id;
  const wire::ApiVersionsRequest request{.client_software_name = "castellan", .client_software_version = "broker"};
  peers_.ask<wire::ApiVersionsResponse>(broker, request, [this, broker](const auto& response) {
    if (!response || response->error_code != 0) {
      known_[broker].checked = {};  // again with the next image
      return;
    }
    // Releases without replication have no transactions either.
    known_[broker].may_hold_groups = std::ranges::none_of(
        response->api_keys, [](const auto& api) { return api.api_key == wire::WriteTxnMarkersRequest::info().key; });
  });
}

FormerCoordinators::Questions FormerCoordinators::questions_for(const group::Coordinator& coordinator,
                                                                const group::ApiRequest& request) {
  Questions questions;
  const auto add = [&](const std::string& id) {
    if (const auto* former = coordinator.former_partition_elsewhere(id); former && !is_handover(request))
      questions[former->replicas()[0]].push_back(id);
  };
  const auto add_groups = [&]<class Body>(const Body& body) {
    if constexpr (requires { body.group_id; }) add(body.group_id);
    if constexpr (std::is_same_v<Body, wire::DescribeGroupsRequest>) std::ranges::for_each(body.groups, add);
    if constexpr (std::is_same_v<Body, wire::DeleteGroupsRequest>) std::ranges::for_each(body.groups_names, add);
    if constexpr (std::is_same_v<Body, wire::OffsetFetchRequest>)
      for (const auto& asked : body.groups) add(asked.group_id);
  };
  std::visit(add_groups, request.body);
  return questions;
}

void FormerCoordinators::ask(const Questions& questions, std::function<void(GroupIds held)> done) {
  struct Inquiry {
    std::function<void(GroupIds)> done;
    GroupIds held;  // at first by what is assumed
    size_t missing = 0;
    Deadlines::Id timeout;
  };
  const auto inquiry = std::make_shared<Inquiry>(Inquiry{.done = std::move(done), .missing = questions.size()});
  const auto finish = [this, inquiry] {
    context_.deadlines.cancel(inquiry->timeout);
    std::exchange(inquiry->done, nullptr)(std::move(inquiry->held));
  };
  inquiry->timeout = context_.deadlines.add(context_.now().monotonic + former_coordinator_timeout, finish);
  for (const auto& [broker, groups] : questions) {
    if (known_[broker].may_hold_groups) inquiry->held.insert(groups.begin(), groups.end());
    const auto on_response = [this, inquiry, finish,
                              asked = broker](const Result<wire::DescribeGroupsResponse>& response) {
      if (!inquiry->done) return;
      if (response) {
        for (const auto& described : response->groups) {
          if (still_has(described, known_[asked].may_hold_groups)) inquiry->held.insert(described.group_id);
          else inquiry->held.erase(described.group_id);
        }
      }
      if (--inquiry->missing == 0) finish();
    };
    const auto* registered = context_.image().cluster.broker(broker);
    peers_.ask<wire::DescribeGroupsResponse>(registered && !registered->fenced ? broker : no_node,
                                             wire::DescribeGroupsRequest{.groups = groups}, on_response);
  }
}

}  // namespace castellan::coordinator
