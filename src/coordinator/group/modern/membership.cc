// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/group/modern/membership.h"

#include "coordinator/group/streams/topology.h"
#include "coordinator/runtime/partitioner.h"

namespace castellan::group {

namespace {

bool is_blank(std::string_view text) {
  return std::ranges::all_of(text, [](unsigned char c) { return c <= ' '; });
}

Result<void> check_epoch(const CurrentAssignment& known, const MemberHeartbeat& beat) {
  if (beat.is_classic || beat.epoch == known.epoch) return {};
  // The response that brought the new epoch may be lost.
  if (beat.epoch < known.epoch && beat.epoch == known.previous_epoch && beat.owned &&
      std::ranges::includes(known.assigned, *beat.owned))
    return {};
  return fail(ErrorCode::FENCED_MEMBER_EPOCH,
              "Member {} has epoch {}, not {}. It has to give up all that it owns and join again.", beat.member_id,
              known.epoch, beat.epoch);
}

void erase_member(Edit& edit, const std::string& id) {
  for (const GroupPart part : {GroupPart::PROGRESS, GroupPart::TARGET, GroupPart::PROFILE})
    edit.write(part, id, std::nullopt);
}

void drop_unused_matches(Edit& edit, const std::string& expression) {
  if (edit.group().matches.contains(expression) && !edit.group().index.expressions.contains(expression))
    edit.write(GroupPart::MATCHES, expression, std::nullopt);
}

Result<MemberPointer> take_over(Edit& edit, const MemberHeartbeat& beat, const std::string& holder) {
  Member member = *edit.group().member(holder);
  if (!beat.is_classic && !member.profile.classic && member.progress.epoch != away_epoch)
    return fail(ErrorCode::UNRELEASED_INSTANCE_ID,
                "Instance {} is still member {}, which has to leave or time out first.", *beat.instance_id, holder);
  const Assignment target = edit.group().target(holder);
  member.progress.epoch = member.progress.previous_epoch = joining_epoch;
  edit.removal = "was replaced by a new member of its instance";
  erase_member(edit, holder);
  edit.set_profile(beat.member_id, member.profile);
  edit.set_target(beat.member_id, target);
  edit.set_progress(beat.member_id, member.progress);
  return edit.group().member(beat.member_id);
}

// Until the group may get new targets.
int64_t assignment_wait_ms(const Edit& edit) {
  const ModernGroup& group = edit.group();
  if (edit.now.monotonic < group.soft.delayed_until)
    return std::chrono::ceil<std::chrono::milliseconds>(group.soft.delayed_until - edit.now.monotonic).count();
  const int64_t age = saturating_subtract(edit.now.wall.milliseconds, group.assignment_timestamp);
  // Below 0: by the clock of another coordinator, which may be ahead by any amount.
  if (group.assignment_timestamp == 0 || age < 0) return 0;
  return std::max<int64_t>(edit.setting(edit.protocol().assignment_interval_ms) - age, 0);
}

bool waits_for_share_state(const Edit& edit) {
  if (edit.group().type != GroupType::SHARE) return false;
  for (const auto& [name, subscribers] : edit.group().index.topics) {
    // The heartbeat that subscribes to a topic gets its response before that topic is in shared_topics.
    const SharedTopic* topic = edit.group().shared_topics.find(edit.metadata.topic_id(name));
    if (edit.metadata.partition_count(name) > 0 && (topic == nullptr || topic->initialized.empty())) return true;
  }
  return false;
}

}  // namespace

MemberMetadata MemberHeartbeat::applied_to(MemberMetadata profile) const {
  if (instance_id) profile.instance_id = instance_id;
  if (rack_id) profile.rack_id = rack_id;
  if (rebalance_timeout_ms != -1) profile.rebalance_timeout_ms = rebalance_timeout_ms;
  profile.client_id = client_id;
  profile.client_host = client_host;
  return profile;
}

Result<void> check_beat(GroupType type, const std::string& group_id, const MemberHeartbeat& beat) {
  constexpr ErrorCode invalid = ErrorCode::INVALID_REQUEST;
  if (is_blank(beat.member_id)) return fail(invalid, "MemberId is empty.");
  if (is_blank(group_id)) return fail(invalid, "GroupId is empty.");
  if (beat.instance_id && is_blank(*beat.instance_id)) return fail(invalid, "InstanceId is empty; none is null.");
  if (beat.rack_id && is_blank(*beat.rack_id)) return fail(invalid, "RackId is empty; none is null.");
  if (beat.epoch < (beat.instance_id ? away_epoch : leaving_epoch))
    return fail(invalid, "MemberEpoch is {}; the least is -1, or -2 with an InstanceId.", beat.epoch);
  if (beat.joins() && type != GroupType::SHARE && beat.rebalance_timeout_ms == -1)
    return fail(invalid, "A member that joins has to give RebalanceTimeoutMs.");
  return {};
}

Result<void> check_room(const Edit& edit, const MemberHeartbeat& beat) {
  const ModernGroup& group = edit.group();
  if (std::cmp_less(group.members.size(), edit.protocol().size_max) || group.members.contains(beat.member_id))
    return {};
  if (beat.instance_id && group.index.instances.contains(*beat.instance_id)) return {};
  return fail(ErrorCode::GROUP_MAX_SIZE_REACHED, "Group {} is full: group.{}.max.size is {}.", group.id,
              type_name(group.type), edit.protocol().size_max);
}

Result<MemberPointer> admit(Edit& edit, const MemberHeartbeat& beat) {
  const ModernGroup& group = edit.group();
  if (beat.joins() || group.type != GroupType::STREAMS) {
    TRY_VOID(check_room(edit, beat));
  }
  if (!beat.joins()) {
    TRY(MemberPointer member, group.identify(beat.member_id, beat.instance_id));
    TRY_VOID(check_epoch(member->progress, beat));
    return member;
  }
  MemberPointer known = group.member(beat.member_id);
  if (known && beat.instance_id && known->profile.instance_id != beat.instance_id)
    return fail(ErrorCode::INVALID_REQUEST,
                "Member {} is in the group already; instance {} needs a member id of its own.", beat.member_id,
                *beat.instance_id);
  // A member joins again with its own id when it has lost a response, or was fenced.
  if (known && known->progress.epoch != away_epoch) return known;
  if (const std::string* holder = beat.instance_id ? group.index.instances.find(*beat.instance_id) : nullptr)
    return take_over(edit, beat, std::string(*holder));
  return known ? known : std::make_shared<const Member>();
}

void update_profile(Edit& edit, const std::string& id, const MemberMetadata& profile) {
  const MemberPointer before = edit.group().member(id);
  if (before && before->profile == profile) return;
  edit.set_profile(id, profile);
  if (before) drop_unused_matches(edit, before->profile.expression);
}

void set_away(Edit& edit, const std::string& id) {
  CurrentAssignment progress = edit.group().member(id)->progress;
  progress.epoch = away_epoch;
  progress.revoking.clear();
  for (Unit& unit : progress.assigned) unit.epoch = 0;  // a member that rejoins starts from it
  edit.set_progress(id, progress);
}

void drop_member(Edit& edit, const std::string& id) {
  const MemberPointer member = edit.group().member(id);
  erase_member(edit, id);
  drop_unused_matches(edit, member->profile.expression);
}

void on_members_removed(Edit& edit) {
  // A topology needs the same topics whoever runs it.
  if (edit.group().type == GroupType::STREAMS) edit.next_epoch(edit.group().header);
  else refresh_epoch(edit, true);
  if (edit.group().members.empty()) edit.set_assigned(0);
}

int64_t metadata_hash(const Edit& edit) {
  std::vector<std::string_view> topics;
  if (const auto& topology = edit.group().topology) topics.assign(topology->topics.begin(), topology->topics.end());
  for (const auto& topic : edit.group().index.topics) topics.emplace_back(topic.key);
  return edit.metadata.hash_of(topics);
}

void refresh_epoch(Edit& edit, bool members_changed) {
  if (!members_changed && edit.soft().metadata_revision == edit.metadata.revision()) return;
  edit.soft().metadata_revision = edit.metadata.revision();
  GroupHeader header = edit.group().header;
  header.metadata_hash = metadata_hash(edit);
  if (members_changed || header != edit.group().header) edit.next_epoch(header);
  if (edit.group().has_partition_metadata) edit.write(GroupPart::PARTITION_METADATA, "", std::nullopt);
}

bool is_assignment_due(const Edit& edit) {
  return edit.group().assignment_epoch < edit.group().header.epoch && assignment_wait_ms(edit) == 0;
}

void set_targets(Edit& edit, const std::vector<Assignment>& targets) {
  CHECK(targets.size() == edit.group().members.size());
  auto target = targets.begin();
  for (const auto& [id, member] : edit.group().members) {
    if (!edit.group().targets.contains(id) || edit.group().target(id) != *target) edit.set_target(id, *target);
    ++target;
  }
  edit.set_assigned(edit.now.wall.milliseconds);
}

int32_t heartbeat_interval_ms(const Edit& edit, const MemberHeartbeat& beat, const Member& before) {
  const ModernGroup& group = edit.group();
  const int64_t configured = edit.setting(edit.protocol().heartbeat_interval_ms);
  // A millisecond for each member: a group in a hurry sends a thousand heartbeats a second at most.
  const int64_t soon = std::max<int64_t>(100, static_cast<int64_t>(group.members.size()));
  const bool waits_for_member = group.member(beat.member_id)->progress.state == MemberState::UNRELEASED;
  int64_t wanted = configured;
  if (beat.joins() && !waits_for_share_state(edit)) {
    // A join gives a client its normal heartbeat interval, unless it is new to a group that has to make room for it.
    if (waits_for_member && before.progress == CurrentAssignment{}) wanted = soon;
  } else if (waits_for_member || waits_for_share_state(edit)) {
    wanted = soon;
  } else if (group.header.epoch > group.assignment_epoch) {
    wanted = std::max(soon, assignment_wait_ms(edit));
  } else if (beat.owned && group.type == GroupType::CONSUMER && group.members.size() > 4) {
    // Members that have waited for the same one are in step. Each goes to a moment of its own in the interval, so that
    // the next to join soon meets one with a partition to give.
    const int64_t moment = runtime::partition_of(beat.member_id, static_cast<int32_t>(configured));
    wanted = std::max(soon, configured - (edit.now.wall.milliseconds + moment) % configured);
  }
  return static_cast<int32_t>(std::min(configured, wanted));
}

}  // namespace castellan::group
