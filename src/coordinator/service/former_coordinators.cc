// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/service/former_coordinators.h"

#include "coordinator/service/peers.h"
#include "replica/manager/context.h"

namespace castellan::coordinator {

namespace {

constexpr std::chrono::seconds former_coordinator_timeout{1};

// The requests by which another broker hands a group over (coordinator/service/group_handover.h) must pass.
bool is_handover(const group::ApiRequest& request) {
  return request.client_id.starts_with("broker-") && request.client_id.ends_with("-fetcher-0");
}

// A broker asks for a retry until it has handed the group over. Then it responds with NOT_COORDINATOR, as Apache Kafka
// does.
bool still_has(const wire::DescribeGroupsResponse::DescribedGroup& group) {
  const auto error = static_cast<ErrorCode>(group.error_code);
  return error == ErrorCode::COORDINATOR_LOAD_IN_PROGRESS || (error == ErrorCode::NONE && group.group_state != "Dead");
}

}  // namespace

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
    GroupIds held;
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
    const auto on_response = [inquiry, finish](const Result<wire::DescribeGroupsResponse>& response) {
      if (!inquiry->done) return;
      if (response) {
        for (const auto& described : response->groups) {
          if (still_has(described)) inquiry->held.insert(described.group_id);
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
