// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/group/consumer/migration.h"

#include "coordinator/group/consumer/heartbeat.h"
#include "coordinator/group/modern/reconcile.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/messages/consumer_protocol_assignment.h"
#include "protocol/wire/messages/consumer_protocol_subscription.h"

namespace castellan::group::consumer {

namespace {

// Later versions of subscriptions and assignments only add fields at the end.
constexpr int16_t embedded_version_max = 3;

template <class Message>
Result<Message> read_embedded(BytesView bytes, ErrorCode error) {
  if (const auto version = runtime::prefix_of(bytes); version && *version >= 0) {
    wire::Reader reader(bytes.subspan(2));
    if (auto message = wire::decode_as<Message>(std::min(*version, embedded_version_max), reader)) return message;
  }
  return fail(error, "The {} of a classic member cannot be read.", Message::info().name);
}

template <class Entry>
Assignment from_named_topics(const std::vector<Entry>& topics, const Metadata& metadata, int32_t epoch = 0) {
  std::vector<Unit> units;
  for (const Entry& entry : topics)
    if (const Uuid id = metadata.topic_id(entry.topic); !id.is_zero())
      add_units(units, entry, {id, 0, Role::ACTIVE, epoch});
  return sorted_set(std::move(units));
}

// In the version of the member's subscription.
Bytes embedded_assignment(const Member& member, const Metadata& metadata) {
  wire::ConsumerProtocolAssignment message;
  auto& topics = message.assigned_partitions;
  for (const Unit& unit : member.progress.assigned) {
    const auto name = metadata.topic_name(unit.source);
    if (!name) continue;
    if (topics.empty() || topics.back().topic != *name) topics.emplace_back().topic = *name;
    add_partition(topics.back(), unit);
  }
  const int16_t version = std::clamp<int16_t>(
      runtime::prefix_of(member.profile.classic->protocols.front().metadata).value_or(0), 0, embedded_version_max);
  return runtime::encode_behind(version, wire::ConsumerProtocolAssignment::info(), &message, version);
}

void subscribe(MemberMetadata& profile, const wire::ConsumerProtocolSubscription& subscription) {
  if (subscription.rack_id && !subscription.rack_id->empty()) profile.rack_id = subscription.rack_id;
  profile.topics = sorted_set(subscription.topics);
  profile.expression.clear();
}

// Whether all classic members know one of them.
bool has_common_protocol(const ModernGroup& group, const std::vector<Protocol>& protocols) {
  std::set<std::string_view> common;
  for (const Protocol& protocol : protocols) common.insert(protocol.name);
  for (const auto& [id, member] : group.members) {
    if (!member->profile.classic) continue;
    const auto so_far = std::exchange(common, {});
    for (const Protocol& protocol : member->profile.classic->protocols)
      if (so_far.contains(protocol.name)) common.insert(protocol.name);
  }
  return !common.empty();
}

// A member of a classic group, with the partitions that it may be consuming.
struct Converted {
  std::string id;
  MemberMetadata profile;
  Assignment assigned;  // by the last completed rebalance
  Assignment reported;  // as owned, in its last JoinGroup
  int32_t reported_generation = -1;
};

Result<Converted> read_member(const ClassicGroup& classic, const ClassicMember& member, const Metadata& metadata) {
  constexpr ErrorCode refused = ErrorCode::GROUP_ID_NOT_FOUND;
  Converted converted{member.id};
  if (!member.assignment.empty()) {
    TRY(const auto assignment, read_embedded<wire::ConsumerProtocolAssignment>(member.assignment, refused));
    if (assignment.user_data && !assignment.user_data->empty())
      return fail(refused,
                  "Classic group {} cannot become a consumer group: its assignor has data of its own. Change to a "
                  "standard assignor first.",
                  classic.id());
    converted.assigned = from_named_topics(assignment.assigned_partitions, metadata, classic.generation());
  }
  // In a consumer group, a member's first protocol is the one that its last JoinGroup response has named.
  std::vector<Protocol> protocols = member.protocols;
  const auto selected = std::ranges::find(protocols, classic.protocol().value_or(""), &Protocol::name);
  if (selected != protocols.end()) std::rotate(protocols.begin(), selected, selected + 1);
  TRY(const auto subscription, read_embedded<wire::ConsumerProtocolSubscription>(protocols.front().metadata, refused));
  converted.reported = from_named_topics(subscription.owned_partitions, metadata, classic.generation());
  converted.reported_generation = subscription.generation_id;
  MemberMetadata& profile = converted.profile;
  profile.instance_id = member.instance_id;
  profile.client_id = member.client_id;
  profile.client_host = member.client_host;
  profile.rebalance_timeout_ms = member.rebalance_timeout_ms;
  profile.classic = MemberMetadata::Classic{member.session_timeout_ms, std::move(protocols)};
  subscribe(profile, subscription);
  return converted;
}

// Adds the members, and gives each existing partition to one at most. A cooperative member still consumes a partition
// that is in no assignment while it moves, so it has to revoke that one first. Returns false if it has to take a
// partition out of an assignment, because a classic leader may assign one twice, or one that no longer exists.
bool add_members(Edit& edit, std::vector<Converted> members, int32_t generation) {
  std::set<Unit> taken;
  const auto take = [&](Assignment& units) {
    return std::erase_if(units, [&](const Unit& unit) {
      const bool exists = edit.metadata.has_partition(*edit.metadata.topic_name(unit.source), unit.partition);
      return !exists || !taken.insert(unit).second;
    });
  };
  // A member that has missed a rebalance may report a partition that another one has got since.
  std::ranges::stable_sort(members, std::greater(), &Converted::reported_generation);
  size_t dropped = 0;
  for (Converted& member : members) dropped += take(member.assigned);
  for (Converted& member : members) {
    take(member.reported);
    const MemberState state = member.reported.empty() ? MemberState::STABLE : MemberState::UNREVOKED;
    edit.set_profile(member.id, member.profile);
    edit.set_target(member.id, member.assigned);
    edit.set_progress(member.id, {generation, generation, state, member.assigned, member.reported});
  }
  return dropped == 0;
}

bool has_target_for_each_partition(const Edit& edit) {
  std::map<Uuid, int32_t> counts;
  for (const auto& [id, target] : edit.group().targets)
    for (const Unit& unit : *target) ++counts[unit.source];
  for (const auto& topic : edit.group().index.topics)
    if (counts[edit.metadata.topic_id(topic.key)] < edit.metadata.partition_count(topic.key)) return false;
  return true;
}

template <class Asked>
Result<MemberPointer> classic_sender(const ModernGroup& group, const Asked& request) {
  TRY(MemberPointer member, group.identify(request.member_id, request.group_instance_id));
  if (!member->profile.classic)
    return fail(ErrorCode::UNKNOWN_MEMBER_ID, "Member {} is not a classic one.", request.member_id);
  if (request.generation_id != member->progress.epoch)
    return fail(ErrorCode::ILLEGAL_GENERATION, "The generation is {}.", member->progress.epoch);
  return member;
}

}  // namespace

Result<void> upgrade(Edit& edit, const ClassicGroup& classic) {
  const auto refuse = [&](std::string_view why) {
    return fail(ErrorCode::GROUP_ID_NOT_FOUND, "Classic group {} cannot become a consumer group: {}.", classic.id(),
                why);
  };
  if (!edit.configuration.may_upgrade) return refuse("group.consumer.migration.policy forbids it while it has members");
  if (!classic.uses_consumer_protocol()) return refuse("its members are not consumers");
  if (std::cmp_greater(classic.members().size(), edit.protocol().size_max))
    return refuse("it is larger than group.consumer.max.size");
  std::vector<Converted> members;
  for (const auto& [id, member] : classic.members()) {
    TRY(members.emplace_back(), read_member(classic, member, edit.metadata));
  }
  const bool is_intact = add_members(edit, std::move(members), classic.generation());
  GroupHeader header;
  header.epoch = std::max(classic.generation(), 1);
  // Without a hash the group gets new targets, even if the joining member only takes over an instance.
  if (classic.is(ClassicState::STABLE) && is_intact && has_target_for_each_partition(edit))
    header.metadata_hash = metadata_hash(edit);
  edit.set_header(header);
  edit.set_assigned(0);
  return {};
}

std::optional<ClassicGroup> downgraded(const Edit& edit) {
  const ModernGroup& group = edit.group();
  if (group.members.empty() || group.index.classic_members != group.members.size()) return std::nullopt;
  if (!edit.configuration.may_downgrade || std::cmp_greater(group.members.size(), edit.configuration.group_size_max))
    return std::nullopt;
  std::vector<ClassicMember> members;
  for (const auto& [id, member] : group.members) {
    const MemberMetadata& profile = member->profile;
    members.push_back({id, profile.instance_id, profile.client_id, profile.client_host, profile.rebalance_timeout_ms,
                       profile.classic->session_timeout_ms, profile.classic->protocols,
                       embedded_assignment(*member, edit.metadata), std::nullopt, std::nullopt});
  }
  if (!has_common_protocol(group, members.front().protocols)) return std::nullopt;
  const auto with = [&](std::optional<std::string> protocol) {
    return ClassicGroup(group.id, group.header.epoch, "consumer", std::move(protocol), std::nullopt,
                        edit.now.wall.milliseconds, members);
  };
  return with(with(std::nullopt).select_protocol());
}

Result<void> check_classic_join(const Edit& edit, const MemberHeartbeat& beat, const wire::JoinGroupRequest& request) {
  if (!edit.configuration.may_upgrade && !edit.configuration.may_downgrade)
    return fail(ErrorCode::INCONSISTENT_GROUP_PROTOCOL, "group.consumer.migration.policy is disabled.");
  TRY_VOID(check_room(edit, beat));
  if (request.protocol_type != "consumer" || !has_common_protocol(edit.group(), request.protocols))
    return fail(ErrorCode::INCONSISTENT_GROUP_PROTOCOL, "The member has no protocol in common with the others.");
  return {};
}

Result<wire::JoinGroupResponse> classic_join(Edit& edit, MemberHeartbeat beat, const wire::JoinGroupRequest& request) {
  TRY(const MemberPointer before, admit(edit, beat));
  TRY(const auto subscription, read_embedded<wire::ConsumerProtocolSubscription>(
                                   request.protocols.front().metadata, ErrorCode::INCONSISTENT_GROUP_PROTOCOL));
  beat.owned = from_named_topics(subscription.owned_partitions, edit.metadata);
  MemberMetadata profile = beat.applied_to(before->profile);
  profile.classic = MemberMetadata::Classic{request.session_timeout_ms, request.protocols};
  subscribe(profile, subscription);
  TRY_VOID(advance(edit, beat, before->profile, profile));
  wire::JoinGroupResponse response;
  response.member_id = beat.member_id;
  response.generation_id = edit.group().member(beat.member_id)->progress.epoch;
  response.protocol_type = "consumer";
  response.protocol_name = request.protocols.front().name;
  return response;
}

Result<wire::SyncGroupResponse> classic_sync(const Edit& edit, const wire::SyncGroupRequest& request) {
  TRY(const MemberPointer member, classic_sender(edit.group(), request));
  const std::string& protocol = member->profile.classic->protocols.front().name;
  const bool names_other_protocol = request.protocol_name.value_or(protocol) != protocol;
  const bool is_behind = member->progress.epoch < edit.group().assignment_epoch;
  // A conversion since the member's JoinGroup may have selected another protocol.
  if (request.protocol_type.value_or("consumer") != "consumer" || (names_other_protocol && !is_behind))
    return fail(ErrorCode::INCONSISTENT_GROUP_PROTOCOL, "The protocol is {}.", protocol);
  if (is_behind && (names_other_protocol || member->progress.state != MemberState::UNREVOKED))
    return fail(ErrorCode::REBALANCE_IN_PROGRESS, "There is a newer assignment.");
  wire::SyncGroupResponse response;
  response.protocol_type = request.protocol_type;
  response.protocol_name = request.protocol_name;
  response.assignment = embedded_assignment(*member, edit.metadata);
  return response;
}

ErrorCode classic_heartbeat(Edit& edit, const wire::HeartbeatRequest& request) {
  const ModernGroup& group = edit.group();
  const auto member = classic_sender(group, request);
  if (!member) return member.error().code;
  if (group.index.classic_members == group.members.size()) {  // no other kind of heartbeat will see to it
    refresh_epoch(edit, false);
    assign_when_due(edit);
  }
  const CurrentAssignment& progress = (*member)->progress;
  const bool can_move = progress.epoch < group.assignment_epoch || progress.state == MemberState::UNREVOKED ||
                        (progress.state == MemberState::UNRELEASED && !waits_for_others(group, request.member_id));
  return can_move ? ErrorCode::REBALANCE_IN_PROGRESS : ErrorCode::NONE;
}

}  // namespace castellan::group::consumer
