// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Requests of the classic protocol to a consumer group (coordinator/group/consumer/migration.h). A member's REBALANCE
// timer runs from when it is asked to join until it does, and from then until it syncs.

#include "coordinator/group/consumer/migration.h"
#include "coordinator/group/modern_groups.h"

namespace castellan::group {

void ModernGroups::on_classic(Edit edit, const Request& request, const wire::JoinGroupRequest& body) {
  const Waiting waiting{request.token, request.version};
  const bool is_new = body.member_id.empty();
  const MemberHeartbeat beat{.member_id = is_new ? shard_.prng_.uuid().text() : body.member_id,
                             .epoch = is_new || !body.group_instance_id ? joining_epoch : joining_epoch + 1,
                             .instance_id = body.group_instance_id,
                             .rebalance_timeout_ms = body.rebalance_timeout_ms,
                             .client_id = request.client_id,
                             .client_host = request.client_host,
                             .is_classic = true,
                             .rights = request.rights};
  if (const auto fits = consumer::check_classic_join(edit, beat, body); !fits)
    return shard_.refuse_join(waiting, "", fits.error().code);
  if (is_new && !beat.instance_id && request.version >= version_requires_member_id)
    return shard_.refuse_join(waiting, beat.member_id, ErrorCode::MEMBER_ID_REQUIRED);
  const bool was_mixed = edit.group().index.classic_members < edit.group().members.size();
  auto response = consumer::classic_join(edit, beat, body);
  if (!response) return shard_.refuse_join(waiting, "", response.error().code);
  // It may have taken the instance of the last member of the new protocol.
  if (was_mixed && store_as_classic(edit, edit.group().state() != "Stable")) {
    response->protocol_name = as_classic(shard_.state_.find(body.group_id))->protocol();
  } else {
    renew_session(edit.group(), beat.member_id);
    shard_.schedule(TimerKey::Kind::REBALANCE, body.group_id, beat.member_id, body.rebalance_timeout_ms);
    store(edit);
  }
  shard_.answer_in_order(request.token, request.version, std::move(*response));
}

void ModernGroups::expect_join(const ModernGroup& group, const std::string& id) {
  if (!shard_.timers_.contains({TimerKey::Kind::REBALANCE, group.id, id}))
    shard_.schedule(TimerKey::Kind::REBALANCE, group.id, id, group.member(id)->profile.rebalance_timeout_ms);
}

void ModernGroups::on_classic(const Edit& edit, const Request& request, const wire::SyncGroupRequest& body) {
  auto response = consumer::classic_sync(edit, body);
  if (!response) {
    if (response.error().code == ErrorCode::REBALANCE_IN_PROGRESS) expect_join(edit.group(), body.member_id);
    return shard_.answer(request.token, error_response(body, request.version, response.error().code));
  }
  shard_.cancel(TimerKey::Kind::REBALANCE, body.group_id, body.member_id);
  renew_session(edit.group(), body.member_id);
  shard_.answer_in_order(request.token, request.version, std::move(*response));
}

void ModernGroups::on_classic(Edit edit, const Request& request, const wire::HeartbeatRequest& body) {
  const ErrorCode error = consumer::classic_heartbeat(edit, body);
  if (error == ErrorCode::REBALANCE_IN_PROGRESS) expect_join(edit.group(), body.member_id);
  if (error == ErrorCode::NONE || error == ErrorCode::REBALANCE_IN_PROGRESS) {
    renew_session(edit.group(), body.member_id);
    store(edit);
  }
  shard_.answer_in_order(request.token, request.version, error_response(body, request.version, error));
}

// Tools remove members of either protocol with it.
void ModernGroups::on_classic(Edit edit, const Request& request, const wire::LeaveGroupRequest& body) {
  wire::LeaveGroupResponse response;
  std::set<std::string> leaving;
  for (const auto& identity : body.members) {
    const auto& instance = identity.group_instance_id;
    const std::string* holder =
        identity.member_id.empty() && instance ? edit.group().index.instances.find(*instance) : nullptr;
    const std::string& id = holder ? *holder : identity.member_id;
    const auto known = edit.group().identify(id, instance);
    if (known) {
      leaving.insert(id);
      edit.removal = (holder ? "was removed by " + Shard::requester_of(request) : "left the group") + " (LeaveGroup)" +
                     client_reason(identity.reason);
    }
    response.members.push_back(
        {identity.member_id, instance, static_cast<int16_t>(known ? ErrorCode::NONE : known.error().code), {}});
  }
  for (const std::string& id : leaving) drop_member(edit, id);
  if (!leaving.empty()) store_after_leaving(edit);
  shard_.answer_in_order(request.token, request.version, std::move(response));
}

bool ModernGroups::store_as_classic(Edit& edit, bool rebalances) {
  auto downgraded = consumer::downgraded(edit);
  if (!downgraded) return false;
  const auto group = std::make_shared<Group>(std::move(*downgraded));
  const ClassicGroup& classic = *as_classic(group);
  // Nothing of the edit is written: the group goes as it was.
  const ModernGroup& before = *as_modern(shard_.state_.find(classic.id()));
  for (const auto& [id, member] : before.members) {
    follow_member(before, id, member.get(), nullptr);
    if (!classic.has_member(id))
      shard_.note(classic.id(), fmt::format("{} {}", member_text(id, member->profile), edit.removal));
  }
  shard_.note(classic.id(), "Converted the consumer group to a classic group");
  Shard::Operation operation;
  shard_.remove_group(classic.id(), operation);
  // A member that was told another protocol may not have sent its SyncGroup yet.
  for (const auto& [id, member] : classic.members())
    if (before.members.contains(id) && member.protocols.front().name != classic.protocol()) rebalances = true;
  // The record no longer has the member that is gone, so nothing else would make the next coordinator rebalance.
  operation.records.push_back(rebalances ? rebalancing_group_record(classic, classic.generation())
                                         : group_metadata_record(classic, classic.assignments()));
  shard_.state_.set_group(classic.id(), group, operation.journal);
  shard_.write(std::move(operation), std::nullopt);
  shard_.take_up(group);
  if (rebalances) shard_.prepare_rebalance(group, "the last member of the consumer protocol is gone");
  return true;
}

}  // namespace castellan::group
