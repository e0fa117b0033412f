// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The requests of the fuzz driver's clients.

#include "coordinator/group/describe.h"
#include "coordinator/group/fuzzing/driver.h"
#include "coordinator/runtime/record_codec.h"
#include "protocol/wire/messages/consumer_protocol_assignment.h"
#include "protocol/wire/messages/consumer_protocol_subscription.h"

namespace castellan::group {

void FuzzDriver::restart(Client& client) {
  if (client.group.empty() || one_in(4)) {
    client.type = types_[below(types_.size())];
    client.group = mostly(std::string(one_in(8) ? "h" : "g"));
    client.instance.reset();
    if (client.type == GroupType::CLASSIC ? !one_in(4) : one_in(4))
      client.instance = mostly(fmt::format("instance-{}", one_in(8) ? 0 : &client - clients_.data()));
  }
  if (client.protocols.empty() || one_in(2)) client.protocols = protocols();
  client.member = client.type == GroupType::CLASSIC ? "" : mostly(fmt::format("member-{}", below(8)));
  client.must_join = true;
  client.owned.clear();
}

std::vector<Protocol> FuzzDriver::protocols() {
  const wire::ConsumerProtocolSubscription subscription{.topics = {topic()}};
  const Bytes metadata = one_in(20) ? Bytes{1} : runtime::encode_behind(0, subscription.info(), &subscription, 0);
  std::vector<Protocol> protocols;
  for (const char* name : pick<std::vector<const char*>>({{"range", "sticky"},
                                                          {"range", "sticky"},
                                                          {"range", "sticky"},
                                                          {"range", "sticky"},
                                                          {"sticky", "range"},
                                                          {"range"},
                                                          {"sticky"},
                                                          {"range", "range"}}))
    protocols.push_back({mostly(std::string(name)), metadata});
  if (one_in(50)) protocols.clear();
  return protocols;
}

void FuzzDriver::act_as_classic(Client& client) {
  const std::string member = mostly(client.member);
  const auto instance = one_in(30) ? clients_[below(clients_.size())].instance : client.instance;
  if (one_in(25)) {
    wire::LeaveGroupRequest request{.group_id = client.group};
    for (size_t i = 1 + below(2); i > 0; --i) request.members.push_back({one_in(3) ? "" : member, instance});
    return send(client, request);
  }
  if (client.must_join || one_in(12)) {
    if (one_in(10)) client.protocols = protocols();
    return join(client);
  }
  if (one_in(3)) return send(client, wire::HeartbeatRequest{client.group, mostly(client.epoch), member, instance});
  sync(client);
}

void FuzzDriver::join(Client& client) {
  const auto instance = one_in(100) ? clients_[0].instance : client.instance;
  send(client, wire::JoinGroupRequest{client.group, mostly(pick({6'000, 60'000})), mostly(2'999), mostly(client.member),
                                      instance, mostly(std::string("consumer")), client.protocols});
}

void FuzzDriver::sync(Client& client) {
  wire::SyncGroupRequest request{client.group, mostly(client.epoch), client.member, client.instance};
  for (const std::string& id : client.led_members) {
    const wire::ConsumerProtocolAssignment assignment{
        .assigned_partitions = {{topic(), {mostly(static_cast<int32_t>(below(3)))}}}};
    request.assignments.push_back(
        {id, one_in(20) ? Bytes{} : runtime::encode_behind(0, assignment.info(), &assignment, 0)});
  }
  // From version 5 on it has to name the protocol.
  const auto group = coordinator_->committed_group(client.group);
  const ClassicGroup* classic = group ? as_classic(*group) : nullptr;
  request.protocol_type = "consumer";
  request.protocol_name = classic && classic->protocol() ? *classic->protocol() : "range";
  send(client, request);
}

int32_t FuzzDriver::heartbeat_epoch(const Client& client) {
  if (client.must_join) return joining_epoch;
  return one_in(12) ? pick({leaving_epoch, away_epoch, joining_epoch}) : mostly(client.epoch);
}

void FuzzDriver::act_as_consumer(Client& client) {
  wire::ConsumerGroupHeartbeatRequest request{client.group, client.member, heartbeat_epoch(client), client.instance};
  const bool joins = request.member_epoch == joining_epoch;
  if (joins || one_in(6)) {
    request.rebalance_timeout_ms = mostly(4'000);
    request.subscribed_topic_names = pick<std::vector<std::string>>({{"t"}, {"t", "u"}, {mostly(topic())}, {}});
    if (one_in(3)) request.subscribed_topic_regex = mostly(pick<std::string>({"t|u", ".*", "(?<name>t)", "(", ""}));
    if (one_in(4)) request.server_assignor = mostly(pick<std::string>({"range", "uniform"}));
    if (one_in(4)) request.rack_id = mostly(std::string("rack"));
  }
  if (joins) request.topic_partitions.emplace();
  else if (!one_in(4)) to_topics(one_in(8) ? clients_[0].owned : client.owned, request.topic_partitions.emplace());
  send(client, request);
}

wire::StreamsGroupHeartbeatRequest::Topology FuzzDriver::topology() {
  wire::StreamsGroupHeartbeatRequest::Topology result{.epoch = mostly(0)};
  result.subtopologies.push_back(
      {.subtopology_id = "0", .source_topics = {"t"}, .state_changelog_topics = {{.name = "log"}}});
  if (!one_in(4)) return result;
  result.subtopologies[0].repartition_sink_topics = {"moved"};
  auto& second = result.subtopologies.emplace_back();
  second.subtopology_id = mostly(pick<std::string>({"1", "1", "1", "0"}));
  if (one_in(2)) second.source_topics = {topic()};
  if (one_in(4)) second.repartition_sink_topics = {pick<std::string>({"moved", "t"})};
  if (one_in(4)) second.state_changelog_topics = {{.name = pick<std::string>({"log", "moved", "t"})}};
  second.repartition_source_topics = {{.name = "moved", .partitions = mostly(pick({0, 3}))}};
  if (one_in(2)) second.copartition_groups = {{{mostly(int16_t{0})}, {}, {mostly(int16_t{0})}}};
  return result;
}

void FuzzDriver::act_as_streams(Client& client) {
  wire::StreamsGroupHeartbeatRequest request{
      .group_id = client.group, .member_id = client.member, .member_epoch = heartbeat_epoch(client)};
  const bool joins = request.member_epoch == joining_epoch;
  if (one_in(4)) request.instance_id = client.instance;
  if (joins) request.topology = topology();
  if (joins || one_in(8)) {
    request.rebalance_timeout_ms = mostly(4'000);
    request.process_id = mostly(fmt::format("process-{}", below(3)));
    if (one_in(2)) request.user_endpoint = {mostly(std::string("host")), 80};
    if (one_in(4)) request.client_tags = {{{"zone", mostly(std::string("a"))}}};
  }
  if (joins || !one_in(4)) {
    for (auto* tasks : {&request.active_tasks, &request.standby_tasks, &request.warmup_tasks}) tasks->emplace();
    for (const Unit& unit : joins ? Assignment{} : client.owned) {
      auto& tasks = unit.role == Role::ACTIVE ? request.active_tasks : request.standby_tasks;
      tasks->push_back({mostly(std::string(unit.source == fingerprint("1") ? "1" : "0")), {mostly(unit.partition)}});
    }
  }
  if (one_in(6)) request.task_offsets = request.task_end_offsets = {{{"0", mostly(0), mostly(int64_t{5})}}};
  request.shutdown_application = one_in(40);
  send(client, request);
}

void FuzzDriver::commit_offset(Client& client) {
  const bool is_member = !one_in(3);
  const std::string member = is_member ? client.member : "";
  const int32_t epoch = is_member ? mostly(client.epoch) : -1;
  const auto add_offset = [&](auto request) {
    auto& entry = request.topics.emplace_back();
    entry.name = topic();
    entry.topic_id = coordinator_->metadata().topic_id(entry.name);
    entry.partitions.push_back(
        {mostly(static_cast<int32_t>(below(3))), mostly(int64_t{5}), -1, mostly(std::string("m"))});
    send(client, request);
  };
  const auto producer_id = static_cast<int64_t>(below(2));
  switch (below(4)) {
    case 0: return add_offset(wire::TxnOffsetCommitRequest{"id", client.group, mostly(producer_id), 0, epoch, member});
    case 1: {
      const Token token = new_token();
      sent_[token] = {&client};
      return step(ApiRequest{.token = token, .body = EndTransaction{0, {producer_id, 0, runtime::Marker{one_in(2)}}}});
    }
    default: return add_offset(wire::OffsetCommitRequest{client.group, epoch, member, {}, mostly(int64_t{-1})});
  }
}

void FuzzDriver::administer(Client& client) {
  const std::string group = client.group;
  switch (below(8)) {
    case 0: return send(client, wire::DeleteGroupsRequest{{group, "h"}});
    case 1: return send(client, wire::DescribeGroupsRequest{{group}});
    case 2: return send(client, wire::ListGroupsRequest{});
    case 3: return send(client, wire::OffsetDeleteRequest{group, {{topic(), {{0}, {1}}}}});
    case 4:
      return send(client, wire::AlterShareGroupOffsetsRequest{group, {{topic(), {{mostly(0), mostly(int64_t{3})}}}}});
    case 5: return send(client, wire::DeleteShareGroupOffsetsRequest{group, {{topic()}, {topic()}}});
    case 6: {
      constexpr int16_t version_with_groups = 8;
      wire::OffsetFetchRequest request{.groups = {{.group_id = group, .topics = std::nullopt}},
                                       .require_stable = one_in(2)};
      if (one_in(2)) request.groups[0].topics = {{{"t", coordinator_->metadata().topic_id("t"), {0, 1}}}};
      return send(client, request, version_with_groups);
    }
    default:
      (void)describe(*coordinator_, wire::ConsumerGroupDescribeRequest{{group}});
      (void)describe(*coordinator_, wire::ShareGroupDescribeRequest{{group}});
      (void)describe(*coordinator_, wire::StreamsGroupDescribeRequest{{group}});
      for (Census census; !coordinator_->take_census(census);) continue;
  }
}

}  // namespace castellan::group
