// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/workloads/classic_member.h"

#include "protocol/wire/messages/heartbeat_request.h"
#include "protocol/wire/messages/heartbeat_response.h"
#include "protocol/wire/messages/join_group_request.h"
#include "protocol/wire/messages/join_group_response.h"
#include "protocol/wire/messages/leave_group_request.h"
#include "protocol/wire/messages/leave_group_response.h"
#include "protocol/wire/messages/sync_group_request.h"
#include "protocol/wire/messages/sync_group_response.h"

namespace castellan::sim::cluster {

namespace {

constexpr int32_t classic_session_timeout_ms = 2500;
constexpr int32_t classic_rebalance_timeout_ms = 1000;
constexpr std::chrono::seconds rebalance_wait{4};

// Version 0 of the consumer protocol: a subscription, or with `partitions` an assignment.
Bytes consumer_protocol(const std::optional<std::vector<int32_t>>& partitions) {
  wire::Writer writer;
  writer.put(int16_t{0});
  writer.put(int32_t{1});
  writer.put(static_cast<int16_t>(events_topic.size()));
  writer.put_bytes(as_bytes(events_topic));
  if (partitions) {
    writer.put(static_cast<int32_t>(partitions->size()));
    for (const int32_t partition : *partitions) writer.put(partition);
  }
  writer.put(int32_t{-1});  // no user data
  return writer.take_bytes();
}

}  // namespace

ClassicMember::ClassicMember(Clients& clients, std::string group, int number)
    : GroupMember(clients, std::move(group), number) {
  if (clients_.random.chance(0.85)) instance_id_ = fmt::format("instance-{}", number);
  clients_.after(0, 300, [this] { restart(); });
}

void ClassicMember::restart() {
  if (instance_id_ && !member_id_.empty()) clients_.count(Feature::static_member_restarts);
  member_id_.clear();
  heartbeats_ = 0;
  assignors_ = {"range", "cooperative-sticky"};
  if (misbehaves(0.1)) std::swap(assignors_[0], assignors_[1]);
  if (misbehaves(0.25)) assignors_.erase(assignors_.begin() + static_cast<ptrdiff_t>(clients_.random.below(2)));
  join();
}

void ClassicMember::join() {
  wire::JoinGroupRequest request{.group_id = group_,
                                 .session_timeout_ms = classic_session_timeout_ms,
                                 .rebalance_timeout_ms = classic_rebalance_timeout_ms,
                                 .member_id = member_id_,
                                 .group_instance_id = instance_id_,
                                 .protocol_type = "consumer"};
  for (const std::string& name : assignors_) request.protocols.push_back({name, consumer_protocol(std::nullopt)});
  clients_.send<wire::JoinGroupResponse>(
      connection_, clients_.coordinator_of(group_), request, clients_.random.chance(0.8) ? 9 : 5,
      [this](const wire::JoinGroupResponse* response) {
        const ErrorCode error = error_of(response);
        if (error == ErrorCode::NONE || error == ErrorCode::MEMBER_ID_REQUIRED) member_id_ = response->member_id;
        if (error == ErrorCode::NONE) sync(*response);
        else on_error(error);
      },
      rebalance_wait);
}

void ClassicMember::sync(const wire::JoinGroupResponse& joined) {
  generation_ = joined.generation_id;
  wire::SyncGroupRequest request{.group_id = group_,
                                 .generation_id = generation_,
                                 .member_id = member_id_,
                                 .group_instance_id = instance_id_,
                                 .protocol_type = "consumer",
                                 .protocol_name = joined.protocol_name};
  for (size_t position = 0; !joined.skip_assignment && position < joined.members.size(); ++position) {
    std::vector<int32_t> partitions;
    for (size_t index = position; index < 2; index += joined.members.size())
      partitions.push_back(static_cast<int32_t>(index));
    request.assignments.push_back({joined.members[position].member_id, consumer_protocol(partitions)});
  }
  clients_.count(Feature::classic_generations, !request.assignments.empty());
  clients_.send<wire::SyncGroupResponse>(
      connection_, clients_.coordinator_of(group_), request, 5,
      [this](const wire::SyncGroupResponse* response) {
        if (error_of(response) != ErrorCode::NONE) return on_error(error_of(response));
        clients_.after(0, 200, [this] { heartbeat(); });
      },
      rebalance_wait);
}

void ClassicMember::heartbeat() {
  if (misbehaves(0.3)) return clients_.together_after(clients_.random.chance(0.9) ? 100 : 4000, [this] { restart(); });
  if (misbehaves(0.05)) return leave();
  const wire::HeartbeatRequest request{group_, generation_, member_id_, instance_id_};
  clients_.send<wire::HeartbeatResponse>(
      connection_, clients_.coordinator_of(group_), request, 4, [this](const wire::HeartbeatResponse* response) {
        if (error_of(response) != ErrorCode::NONE) return on_error(error_of(response));
        ++heartbeats_;
        const auto next = [this] { clients_.after(100, 300, [this] { heartbeat(); }); };
        if (clients_.random.chance(0.4)) commit_offset(member_id_, generation_, instance_id_, next);
        else next();
      });
}

void ClassicMember::leave() {
  heartbeats_ = 0;
  wire::LeaveGroupRequest request{.group_id = group_, .members = {{member_id_, instance_id_}}};
  clients_.send<wire::LeaveGroupResponse>(
      connection_, clients_.coordinator_of(group_), request, 5,
      [this](const auto*) { clients_.together_after(1500, [this] { restart(); }); });
}

void ClassicMember::on_error(ErrorCode error) {
  note(error);
  if (error == ErrorCode::INCONSISTENT_GROUP_PROTOCOL) return clients_.together_after(0, [this] { restart(); });
  const bool restarts = error == ErrorCode::UNKNOWN_MEMBER_ID || error == ErrorCode::FENCED_INSTANCE_ID;
  clients_.after(1, 150, [this, restarts] { restarts ? restart() : join(); });
}

}  // namespace castellan::sim::cluster
