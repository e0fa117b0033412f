// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/group/modern_groups.h"

#include "coordinator/group/consumer/heartbeat.h"
#include "coordinator/group/consumer/migration.h"
#include "coordinator/group/modern/change_notes.h"
#include "coordinator/group/share/heartbeat.h"
#include "coordinator/group/share/partitions.h"
#include "coordinator/group/streams/heartbeat.h"

namespace castellan::group {

namespace {

// A member whose removal could not be written is not removed again at once, whatever timeout it has named.
constexpr int32_t retry_pause_ms = 1'000;

template <class Body>
constexpr bool is_of_classic_member =
    std::is_same_v<Body, wire::JoinGroupRequest> || std::is_same_v<Body, wire::SyncGroupRequest> ||
    std::is_same_v<Body, wire::HeartbeatRequest> || std::is_same_v<Body, wire::LeaveGroupRequest>;

}  // namespace

bool ModernGroups::serve(const Request& request) {
  const auto serve_body = [&]<class Body>(const Body& body) {
    if constexpr (std::is_same_v<Body, wire::ConsumerGroupHeartbeatRequest>) {
      on_heartbeat<wire::ConsumerGroupHeartbeatResponse>(request, body, GroupType::CONSUMER);
    } else if constexpr (std::is_same_v<Body, wire::ShareGroupHeartbeatRequest>) {
      on_heartbeat<wire::ShareGroupHeartbeatResponse>(request, body, GroupType::SHARE);
    } else if constexpr (std::is_same_v<Body, wire::StreamsGroupHeartbeatRequest>) {
      on_heartbeat<StreamsAnswer>(request, body, GroupType::STREAMS);
    } else if constexpr (is_of_classic_member<Body>) {
      const ModernGroup* group = as_modern(shard_.state_.find(body.group_id));
      if (!group || group->type != GroupType::CONSUMER || group->members.empty()) return false;
      on_classic(edit_of(*group), request, body);
    } else {
      return serve_share_state(request);
    }
    return true;
  };
  return std::visit(serve_body, request.body);
}

template <class Response, class Heartbeat>
void ModernGroups::on_heartbeat(const Request& request, const Heartbeat& body, GroupType type) {
  MemberHeartbeat beat = beat_of(body);
  beat.client_id = request.client_id;
  beat.client_host = request.client_host;
  beat.rights = request.rights;
  auto result = [&]() -> Result<Response> {
    // The removal of this member may have made the group a classic one. GROUP_ID_NOT_FOUND would end the client.
    if (type == GroupType::CONSUMER && beat.epoch > joining_epoch && as_classic(shard_.state_.find(body.group_id)))
      return fail(ErrorCode::UNKNOWN_MEMBER_ID, "Group {} is a classic group now, and has no member {}. Join again.",
                  body.group_id, beat.member_id);
    TRY(Edit edit, open(body.group_id, type, beat.joins()));
    if constexpr (std::is_same_v<Response, StreamsAnswer>)
      if (body.shutdown_application && edit.soft().shutdown_by.empty()) edit.soft().shutdown_by = beat.member_id;
    Response response;
    if (beat.epoch < joining_epoch) {
      TRY_VOID(leave(edit, beat));
      response.member_id = beat.member_id;
      response.member_epoch = beat.epoch;
      return response;
    }
    if constexpr (std::is_same_v<Response, StreamsAnswer>) {
      TRY(response, streams::heartbeat(edit, beat, body, request.version));
    } else if constexpr (std::is_same_v<Response, wire::ShareGroupHeartbeatResponse>) {
      TRY(response, share::heartbeat(edit, beat, body));
    } else {
      TRY(response, consumer::heartbeat(edit, beat, body));
    }
    renew_session(edit.group(), beat.member_id);
    if (type == GroupType::SHARE && !in_flight_.contains(body.group_id))
      store_intent(edit, share::begin_initializing(edit), std::nullopt);
    else store(edit);
    return response;
  }();
  if (!result && result.error().code == ErrorCode::FENCED_MEMBER_EPOCH)
    shard_.note(body.group_id,
                fmt::format("{} is fenced: its epoch {} is not current", member_text(beat.member_id, beat), beat.epoch),
                true);
  shard_.answer_in_order(request.token, request.version,
                         result ? std::move(*result) : refusal<Response>(result.error()));
}

Result<void> ModernGroups::leave(Edit& edit, const MemberHeartbeat& beat) {
  TRY_VOID(edit.group().identify(beat.member_id, beat.instance_id));
  if (beat.epoch == away_epoch) {
    set_away(edit, beat.member_id);
    store(edit);
  } else {
    edit.removal = "left the group";
    drop_member(edit, beat.member_id);
    store_after_leaving(edit);
  }
  return {};
}

Result<Edit> ModernGroups::open(const std::string& id, GroupType type, bool creates) {
  const GroupPointer group = shard_.state_.find(id);
  const ClassicGroup* classic = as_classic(group);
  if (creates && (!group || (classic && is_empty(*group) && type != GroupType::SHARE)))
    return edit_of(ModernGroup(id, type));
  if (creates && classic && type == GroupType::CONSUMER) {
    Edit edit = edit_of(ModernGroup(id, type));
    TRY_VOID(consumer::upgrade(edit, *classic));
    return edit;
  }
  TRY_VOID(check_type(group, id, type));
  return edit_of(*as_modern(group));
}

Shard::Operation ModernGroups::operation_of(Edit& edit) {
  const auto next = std::make_shared<Group>(edit.take_group());
  const ModernGroup& after = *as_modern(next);
  const GroupPointer previous = shard_.state_.find(after.id);
  Shard::Operation operation;
  if (as_classic(previous)) shard_.remove_group(after.id, operation);
  std::ranges::move(edit.take_records(), std::back_inserter(operation.records));
  shard_.state_.set_group(after.id, next, operation.journal);
  if (after.type == GroupType::SHARE) share_groups_.insert(after.id);

  const ModernGroup blank("", after.type);
  const ModernGroup& before = as_modern(previous) ? *as_modern(previous) : blank;
  if (after.header.epoch != before.header.epoch) ++shard_.activity_.rebalances[static_cast<size_t>(after.type)];
  std::vector<std::string> changes;
  diff(before.members, after.members, [&](const std::string& id, const MemberPointer* was, const MemberPointer* is) {
    follow_member(after, id, was ? was->get() : nullptr, is ? is->get() : nullptr);
    std::string change = describe_member_change(id, was ? was->get() : nullptr, is ? is->get() : nullptr, edit.removal);
    if (!change.empty()) changes.push_back(std::move(change));
  });
  if (as_classic(previous))
    shard_.note(after.id, fmt::format("Converted the classic group to a {} group", type_name(after.type)));
  for (const std::string& change : changes) shard_.note(after.id, change);
  if (after.header.epoch != before.header.epoch) {
    shard_.note(after.id,
                fmt::format("Bumped group epoch to {} to rebalance {} group {} (reason: {})", after.header.epoch,
                            type_name(after.type), log_word(after.id), rebalance_reason(before, after, changes)));
  }
  return operation;
}

void ModernGroups::store(Edit& edit) { shard_.write(operation_of(edit), std::nullopt); }

void ModernGroups::store_after_leaving(Edit& edit) {
  if (store_as_classic(edit, true)) return;
  on_members_removed(edit);
  store(edit);
}

void ModernGroups::renew_session(const ModernGroup& group, const std::string& id) {
  const MemberPointer member = group.member(id);
  const auto& classic = member->profile.classic;
  shard_.schedule(TimerKey::Kind::SESSION, group.id, id,
                  classic ? classic->session_timeout_ms
                          : metadata_.setting(group.id, shard_.configuration_.of(group.type).session_timeout_ms));
}

void ModernGroups::follow_member(const ModernGroup& group, const std::string& id, const Member* before,
                                 const Member* after) {
  using enum TimerKey::Kind;
  if (!after) shard_.cancel(SESSION, group.id, id);
  else if (!shard_.timers_.contains({SESSION, group.id, id})) renew_session(group, id);
  if (after && after->profile.classic) return;  // timed by its requests
  if (!after || after->progress.revoking.empty()) shard_.cancel(REBALANCE, group.id, id);
  else if (before ? before->progress != after->progress : !shard_.timers_.contains({REBALANCE, group.id, id}))
    shard_.schedule(REBALANCE, group.id, id,
                    std::max(after->profile.rebalance_timeout_ms, before ? 0 : retry_pause_ms));
}

void ModernGroups::take_up(const ModernGroup& group) {
  if (group.type == GroupType::SHARE) share_groups_.insert(group.id);
  for (const auto& [id, member] : group.members) follow_member(group, id, nullptr, member.get());
}

void ModernGroups::on_timeout(const TimerKey& timer) {
  const ModernGroup* group = as_modern(shard_.state_.find(timer.group));
  if (!group || !group->member(timer.member)) return;  // its joining was taken back
  Edit edit = edit_of(*group);
  edit.removal = timer.kind == TimerKey::Kind::SESSION
                     ? "was removed: its session expired, with no heartbeat within the session timeout"
                     : fmt::format(
                           "was removed: it did not complete the rebalance within its rebalance timeout of {} ms "
                           "(max.poll.interval.ms)",
                           group->member(timer.member)->profile.rebalance_timeout_ms);
  drop_member(edit, timer.member);
  store_after_leaving(edit);
}

}  // namespace castellan::group
