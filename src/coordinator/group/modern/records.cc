// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/group/modern/records.h"

#include "coordinator/group/record.h"
#include "coordinator/group/streams/topology.h"
#include "protocol/wire/messages/consumer_group_current_member_assignment_value.h"
#include "protocol/wire/messages/consumer_group_member_metadata_key.h"
#include "protocol/wire/messages/consumer_group_member_metadata_value.h"
#include "protocol/wire/messages/consumer_group_metadata_key.h"
#include "protocol/wire/messages/consumer_group_metadata_value.h"
#include "protocol/wire/messages/consumer_group_target_assignment_member_value.h"
#include "protocol/wire/messages/consumer_group_target_assignment_metadata_value.h"
#include "protocol/wire/messages/share_group_current_member_assignment_value.h"
#include "protocol/wire/messages/share_group_member_metadata_value.h"
#include "protocol/wire/messages/share_group_metadata_value.h"
#include "protocol/wire/messages/share_group_state_partition_metadata_value.h"
#include "protocol/wire/messages/streams_group_current_member_assignment_value.h"
#include "protocol/wire/messages/streams_group_member_metadata_value.h"
#include "protocol/wire/messages/streams_group_metadata_value.h"
#include "protocol/wire/messages/streams_group_target_assignment_member_value.h"

namespace castellan::group {

namespace {

struct KnownRecord {
  RecordType number;
  std::optional<RecordKind> kind;  // none: of offsets or of a classic group
};

constexpr KnownRecord known_records[] = {
    {RecordType::LEGACY_OFFSET_COMMIT, std::nullopt},
    {RecordType::OFFSET_COMMIT, std::nullopt},
    {RecordType::GROUP_METADATA, std::nullopt},
    {RecordType::CONSUMER_GROUP_METADATA, RecordKind{GroupType::CONSUMER, GroupPart::HEADER}},
    {RecordType::CONSUMER_GROUP_TARGET_ASSIGNMENT_METADATA,
     RecordKind{GroupType::CONSUMER, GroupPart::ASSIGNMENT_EPOCH}},
    {RecordType::CONSUMER_GROUP_MEMBER_METADATA, RecordKind{GroupType::CONSUMER, GroupPart::PROFILE}},
    {RecordType::CONSUMER_GROUP_TARGET_ASSIGNMENT_MEMBER, RecordKind{GroupType::CONSUMER, GroupPart::TARGET}},
    {RecordType::CONSUMER_GROUP_CURRENT_MEMBER_ASSIGNMENT, RecordKind{GroupType::CONSUMER, GroupPart::PROGRESS}},
    {RecordType::CONSUMER_GROUP_REGULAR_EXPRESSION, RecordKind{GroupType::CONSUMER, GroupPart::MATCHES}},
    {RecordType::CONSUMER_GROUP_PARTITION_METADATA, RecordKind{GroupType::CONSUMER, GroupPart::PARTITION_METADATA}},
    {RecordType::SHARE_GROUP_METADATA, RecordKind{GroupType::SHARE, GroupPart::HEADER}},
    {RecordType::SHARE_GROUP_TARGET_ASSIGNMENT_METADATA, RecordKind{GroupType::SHARE, GroupPart::ASSIGNMENT_EPOCH}},
    {RecordType::SHARE_GROUP_MEMBER_METADATA, RecordKind{GroupType::SHARE, GroupPart::PROFILE}},
    {RecordType::SHARE_GROUP_TARGET_ASSIGNMENT_MEMBER, RecordKind{GroupType::SHARE, GroupPart::TARGET}},
    {RecordType::SHARE_GROUP_CURRENT_MEMBER_ASSIGNMENT, RecordKind{GroupType::SHARE, GroupPart::PROGRESS}},
    {RecordType::SHARE_GROUP_STATE_PARTITION_METADATA, RecordKind{GroupType::SHARE, GroupPart::SHARED_TOPICS}},
    {RecordType::STREAMS_GROUP_METADATA, RecordKind{GroupType::STREAMS, GroupPart::HEADER}},
    {RecordType::STREAMS_GROUP_TARGET_ASSIGNMENT_METADATA, RecordKind{GroupType::STREAMS, GroupPart::ASSIGNMENT_EPOCH}},
    {RecordType::STREAMS_GROUP_MEMBER_METADATA, RecordKind{GroupType::STREAMS, GroupPart::PROFILE}},
    {RecordType::STREAMS_GROUP_TARGET_ASSIGNMENT_MEMBER, RecordKind{GroupType::STREAMS, GroupPart::TARGET}},
    {RecordType::STREAMS_GROUP_CURRENT_MEMBER_ASSIGNMENT, RecordKind{GroupType::STREAMS, GroupPart::PROGRESS}},
    {RecordType::STREAMS_GROUP_TOPOLOGY, RecordKind{GroupType::STREAMS, GroupPart::TOPOLOGY}},
};

template <class Value>
Value with_profile(const MemberMetadata& profile) {
  Value value;
  put_profile(profile, value);
  return value;
}

template <class Value>
Value with_progress(const CurrentAssignment& progress) {
  Value value;
  value.member_epoch = progress.epoch;
  value.previous_member_epoch = progress.previous_epoch;
  value.state = static_cast<int8_t>(progress.state);
  if constexpr (requires { value.assigned_partitions; }) to_topics(progress.assigned, value.assigned_partitions);
  return value;
}

}  // namespace

std::optional<RecordKind> kind_of(int16_t record_type) {
  const auto* found = std::ranges::find(known_records, static_cast<RecordType>(record_type), &KnownRecord::number);
  return found == std::end(known_records) ? std::nullopt : found->kind;
}

bool is_group_record(int16_t record_type) {
  return std::ranges::count(known_records, static_cast<RecordType>(record_type), &KnownRecord::number) > 0;
}

Bytes key_of(const ModernGroup& group, GroupPart part, const std::string& name) {
  const auto* found = std::ranges::find(known_records, std::optional(RecordKind{group.type, part}), &KnownRecord::kind);
  CHECK(found != std::end(known_records), "a {} group has no part {}", type_name(group.type), static_cast<int>(part));
  const auto encode = [&](auto key) {  // there are only two layouts
    key.group_id = group.id;
    if constexpr (requires { key.member_id; }) key.member_id = name;
    return runtime::encode_behind(static_cast<int16_t>(found->number), key.info(), &key, 0);
  };
  return found->kind->has_name() ? encode(wire::ConsumerGroupMemberMetadataKey{})
                                 : encode(wire::ConsumerGroupMetadataKey{});
}

Bytes header_value(const ModernGroup& group, const GroupHeader& header) {
  if (group.type == GroupType::CONSUMER)
    return value_of(wire::ConsumerGroupMetadataValue{header.epoch, header.metadata_hash, {}});
  if (group.type == GroupType::SHARE)
    return value_of(wire::ShareGroupMetadataValue{header.epoch, header.metadata_hash, {}});
  wire::StreamsGroupMetadataValue value;
  value.epoch = header.epoch;
  value.metadata_hash = header.metadata_hash;
  value.validated_topology_epoch = header.validated_topology_epoch;
  to_pairs(header.assignment_configs, value.last_assignment_configs.emplace());
  value.stored_description_topology_epoch = header.stored_description_epoch;
  value.failed_description_topology_epoch = header.failed_description_epoch;
  return value_of(value);
}

Bytes assignment_epoch_value(int32_t epoch, int64_t timestamp) {
  return value_of(wire::ConsumerGroupTargetAssignmentMetadataValue{epoch, timestamp, {}});  // the three are alike
}

Bytes profile_value(const ModernGroup& group, const MemberMetadata& profile) {
  if (group.type == GroupType::SHARE) return value_of(with_profile<wire::ShareGroupMemberMetadataValue>(profile));
  if (group.type == GroupType::STREAMS) return value_of(with_profile<wire::StreamsGroupMemberMetadataValue>(profile));
  auto value = with_profile<wire::ConsumerGroupMemberMetadataValue>(profile);
  value.server_assignor = profile.assignor;
  value.classic_member_metadata.reset();
  if (profile.classic) {
    auto& classic = value.classic_member_metadata.emplace();
    classic.session_timeout_ms = profile.classic->session_timeout_ms;
    for (const auto& protocol : profile.classic->protocols)
      classic.supported_protocols.push_back({protocol.name, protocol.metadata, {}});
  }
  return value_of(value);
}

Bytes target_value(const ModernGroup& group, const Assignment& target) {
  if (group.type == GroupType::STREAMS) {
    wire::StreamsGroupTargetAssignmentMemberValue value;
    streams::to_tasks(group, target, value.active_tasks, value.standby_tasks, value.warmup_tasks);
    return value_of(value);
  }
  wire::ConsumerGroupTargetAssignmentMemberValue value;  // that of a share group is alike
  to_topics(target, value.topic_partitions);
  return value_of(value);
}

Bytes progress_value(const ModernGroup& group, const CurrentAssignment& progress) {
  if (group.type == GroupType::SHARE)
    return value_of(with_progress<wire::ShareGroupCurrentMemberAssignmentValue>(progress));
  if (group.type == GroupType::CONSUMER) {
    auto value = with_progress<wire::ConsumerGroupCurrentMemberAssignmentValue>(progress);
    to_topics(progress.revoking, value.partitions_pending_revocation);
    return value_of(value);
  }
  auto value = with_progress<wire::StreamsGroupCurrentMemberAssignmentValue>(progress);
  if (progress.state != MemberState::UNKNOWN) ++value.state;
  streams::to_tasks(group, progress.assigned, value.active_tasks, value.standby_tasks, value.warmup_tasks);
  streams::to_tasks(group, progress.revoking, value.active_tasks_pending_revocation,
                    value.standby_tasks_pending_revocation, value.warmup_tasks_pending_revocation);
  return value_of(value);
}

Bytes shared_topics_value(const SharedTopics& topics) {
  wire::ShareGroupStatePartitionMetadataValue value;
  for (const auto& [id, topic] : topics) {
    if (!topic.initializing.empty())
      value.initializing_topics.push_back({id, topic.name, {topic.initializing.begin(), topic.initializing.end()}, {}});
    if (!topic.initialized.empty())
      value.initialized_topics.push_back({id, topic.name, {topic.initialized.begin(), topic.initialized.end()}, {}});
    if (topic.deleting) value.deleting_topics.push_back({id, topic.name, {}});
  }
  return value_of(value);
}

void add_tombstones(const ModernGroup& group, std::vector<Record>& records) {
  const auto add = [&](GroupPart part, const std::string& name = {}) {
    records.push_back({key_of(group, part, name), std::nullopt});
  };
  for (const auto& member : group.members) add(GroupPart::PROGRESS, member.key);
  for (const auto& target : group.targets) add(GroupPart::TARGET, target.key);
  add(GroupPart::ASSIGNMENT_EPOCH);
  for (const auto& member : group.members) add(GroupPart::PROFILE, member.key);
  for (const auto& expression : group.matches) add(GroupPart::MATCHES, expression.key);
  if (group.has_partition_metadata) add(GroupPart::PARTITION_METADATA);
  if (group.type == GroupType::SHARE) add(GroupPart::SHARED_TOPICS);
  add(GroupPart::HEADER);
  if (group.type == GroupType::STREAMS) add(GroupPart::TOPOLOGY);
}

}  // namespace castellan::group
