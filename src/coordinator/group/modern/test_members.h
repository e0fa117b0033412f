// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// For tests: members of consumer, share and streams groups that behave as client libraries do, all of group "g".

#pragma once

#include "coordinator/group/harness.h"
#include "coordinator/group/streams/topology.h"

namespace castellan::group {

using Partitions = std::vector<int32_t>;

inline Configuration without_waiting() {
  Configuration configuration = testing::Harness::without_delay();
  for (auto* protocol : {&configuration.consumer, &configuration.share, &configuration.streams})
    protocol->assignment_interval_ms.value = 0;
  configuration.streams_initial_delay_ms.value = 0;
  return configuration;
}

inline const ModernGroup* group_in(const testing::Harness& h) { return as_modern(h.shard.state().find("g")); }

// Subtopology 0 reads t and has a store.
inline wire::StreamsGroupHeartbeatRequest::Topology counting_topology() {
  return {
      .subtopologies = {{.subtopology_id = "0", .source_topics = {"t"}, .state_changelog_topics = {{.name = "log"}}}}};
}

struct TestMember {
  testing::Harness& h;
  GroupType type;
  std::string id;
  std::optional<std::string> instance;
  std::vector<std::string> topics{"t"};
  std::string expression;
  wire::StreamsGroupHeartbeatRequest streams{.topology = counting_topology(), .process_id = id};

  int32_t epoch = joining_epoch;
  int32_t interval_ms = 0;
  Assignment owned;
  StreamsAnswer streams_response;

  ErrorCode beat() { return receive(send()); }
  ErrorCode leave(int32_t how = leaving_epoch) {
    epoch = how;
    owned.clear();
    return beat();
  }

  Partitions partitions(Role role = Role::ACTIVE) const {
    Partitions numbers;
    for (const Unit& unit : owned)
      if (unit.role == role) numbers.push_back(unit.partition);
    return numbers;
  }

  Token send() {
    if (type == GroupType::SHARE) return h.send(wire::ShareGroupHeartbeatRequest{"g", id, epoch, {}, topics}, 1);
    if (type == GroupType::CONSUMER) {
      wire::ConsumerGroupHeartbeatRequest request{"g", id, epoch, instance, {}, 20'000, topics, expression};
      to_topics(owned, request.topic_partitions.emplace());
      return h.send(request, 1);
    }
    auto request = streams;
    std::tie(request.group_id, request.member_id, request.member_epoch, request.instance_id,
             request.rebalance_timeout_ms) = std::tuple("g", id, epoch, instance, 20'000);
    if (epoch != joining_epoch) request.topology.reset();
    request.active_tasks.emplace().push_back({"0", partitions()});
    request.standby_tasks.emplace().push_back({"0", partitions(Role::STANDBY)});
    request.warmup_tasks.emplace();
    return h.send(request, 1);
  }

  ErrorCode receive(Token token) {
    if (type == GroupType::SHARE) return take(h.reply<wire::ShareGroupHeartbeatResponse>(token));
    if (type == GroupType::CONSUMER) return take(h.reply<wire::ConsumerGroupHeartbeatResponse>(token));
    return take(streams_response = h.reply<StreamsAnswer>(token));
  }

  template <class Response>
  ErrorCode take(const Response& response) {
    const auto error = static_cast<ErrorCode>(response.error_code);
    if (error == ErrorCode::COORDINATOR_NOT_AVAILABLE) return error;
    epoch = std::max(response.member_epoch, joining_epoch);
    interval_ms = response.heartbeat_interval_ms;
    if (epoch == joining_epoch) owned.clear();
    if constexpr (requires { response.assignment; }) {
      if (response.assignment) owned = from_topics(response.assignment->topic_partitions);
    } else if (response.active_tasks) {
      owned = streams::from_tasks(*response.active_tasks, *response.standby_tasks, *response.warmup_tasks);
    }
    return error;
  }
};

// Responds to the requests sent to the share coordinators so far.
inline void respond_to_share_changes(testing::Harness& h, const std::optional<Error>& failure = {}) {
  for (ShareStateChange& change : std::exchange(h.share_changes, {})) {
    change.topics.begin()->second.begin()->second.failure = failure;
    h.shard.step(h.now, change);
    h.perform();
  }
}

}  // namespace castellan::group
