// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What each record does to its group.

#include "coordinator/group/modern/records.h"
#include "coordinator/group/streams/topology.h"
#include "protocol/wire/messages/consumer_group_current_member_assignment_value.h"
#include "protocol/wire/messages/consumer_group_member_metadata_value.h"
#include "protocol/wire/messages/consumer_group_metadata_value.h"
#include "protocol/wire/messages/consumer_group_regular_expression_value.h"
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

template <class Value>
GroupHeader header_in(const Value& value) {
  GroupHeader header;
  header.epoch = value.epoch;
  header.metadata_hash = value.metadata_hash;
  if constexpr (requires { value.validated_topology_epoch; }) {
    header.validated_topology_epoch = value.validated_topology_epoch;
    if (value.last_assignment_configs) header.assignment_configs = from_pairs(*value.last_assignment_configs);
    header.stored_description_epoch = value.stored_description_topology_epoch;
    header.failed_description_epoch = value.failed_description_topology_epoch;
  }
  return header;
}

template <class Value>
MemberMetadata profile_in(const Value& value) {
  MemberMetadata profile;
  profile.rack_id = value.rack_id;
  profile.client_id = value.client_id;
  profile.client_host = value.client_host;
  if constexpr (requires { value.instance_id; }) {
    profile.instance_id = value.instance_id;
    profile.rebalance_timeout_ms = value.rebalance_timeout_ms;
  }
  if constexpr (requires { value.process_id; }) {
    profile.topology_epoch = value.topology_epoch;
    profile.process_id = value.process_id;
    if (value.user_endpoint) profile.endpoint.emplace(value.user_endpoint->host, value.user_endpoint->port);
    profile.tags = from_pairs(value.client_tags);
  } else {
    profile.topics = sorted_set(value.subscribed_topic_names);
  }
  if constexpr (requires { value.server_assignor; }) {
    profile.expression = value.subscribed_topic_regex.value_or("");
    profile.assignor = value.server_assignor;
    if (const auto& classic = value.classic_member_metadata; classic && !classic->supported_protocols.empty()) {
      profile.classic = MemberMetadata::Classic{classic->session_timeout_ms, {}};
      for (const auto& protocol : classic->supported_protocols)
        profile.classic->protocols.push_back({protocol.name, protocol.metadata, {}});
    }
  }
  return profile;
}

template <class Value>
Assignment target_in(const Value& value) {
  if constexpr (requires { value.active_tasks; })
    return streams::from_tasks(value.active_tasks, value.standby_tasks, value.warmup_tasks);
  else return from_topics(value.topic_partitions);
}

template <class Value>
CurrentAssignment progress_in(const Value& value) {
  constexpr bool has_tasks = requires { value.active_tasks; };
  CurrentAssignment progress;
  progress.epoch = value.member_epoch;
  progress.previous_epoch = value.previous_member_epoch;
  const int state = value.state - (has_tasks ? 1 : 0);
  progress.state = state >= 0 && state <= static_cast<int>(MemberState::UNRELEASED) ? static_cast<MemberState>(state)
                                                                                    : MemberState::UNKNOWN;
  const int32_t epoch = std::max(value.member_epoch, 0);
  if constexpr (has_tasks) {
    progress.assigned = streams::from_tasks(value.active_tasks, value.standby_tasks, value.warmup_tasks, epoch);
    progress.revoking =
        streams::from_tasks(value.active_tasks_pending_revocation, value.standby_tasks_pending_revocation,
                            value.warmup_tasks_pending_revocation, epoch);
  } else {
    progress.assigned = from_topics(value.assigned_partitions, epoch);
  }
  if constexpr (requires { value.partitions_pending_revocation; })
    progress.revoking = from_topics(value.partitions_pending_revocation, epoch);
  return progress;
}

SharedTopics shared_topics_in(const wire::ShareGroupStatePartitionMetadataValue& value) {
  SharedTopics topics;
  const auto topic_of = [&](const auto& entry) -> SharedTopic& {
    SharedTopic& topic = topics[entry.topic_id];
    topic.name = entry.topic_name;
    return topic;
  };
  for (const auto& entry : value.deleting_topics) topic_of(entry).deleting = true;
  for (const auto& entry : value.initializing_topics)
    topic_of(entry).initializing.insert(entry.partitions.begin(), entry.partitions.end());
  for (const auto& entry : value.initialized_topics)
    topic_of(entry).initialized.insert(entry.partitions.begin(), entry.partitions.end());
  return topics;
}

template <class Value, class Use>
Result<void> read_value(BytesView bytes, const Use& use) {
  TRY(const Value value, runtime::decode_value<Value>(bytes));
  use(value);
  return {};
}

template <class OfConsumer, class OfShare, class OfStreams, class Use>
Result<void> read_by_type(GroupType type, BytesView bytes, const Use& use) {
  if (type == GroupType::CONSUMER) return read_value<OfConsumer>(bytes, use);
  return type == GroupType::SHARE ? read_value<OfShare>(bytes, use) : read_value<OfStreams>(bytes, use);
}

void replace_in_member(ModernGroup& group, const std::string& id, MemberMetadata profile) {
  const MemberPointer known = group.member(id);
  group.set_member(id,
                   std::make_shared<Member>(Member{std::move(profile), known ? known->progress : CurrentAssignment{}}));
}

void replace_in_member(ModernGroup& group, const std::string& id, CurrentAssignment progress) {
  const MemberPointer known = group.member(id);
  group.set_member(id,
                   std::make_shared<Member>(Member{known ? known->profile : MemberMetadata{}, std::move(progress)}));
}

void replay_tombstone(ModernGroup& group, GroupPart part, const std::string& name) {
  switch (part) {
    case GroupPart::HEADER: break;  // the end of the group, which is up to its owner
    case GroupPart::ASSIGNMENT_EPOCH:
      group.assignment_epoch = -1;
      group.assignment_timestamp = 0;
      break;
    case GroupPart::PROFILE: group.set_member(name, nullptr); break;
    case GroupPart::TARGET: group.targets.erase(name); break;
    case GroupPart::PROGRESS:
      if (group.member(name))
        replace_in_member(group, name, CurrentAssignment{leaving_epoch, leaving_epoch, MemberState::STABLE, {}, {}});
      break;
    case GroupPart::MATCHES: group.set_matches(name, std::nullopt); break;
    case GroupPart::PARTITION_METADATA: group.has_partition_metadata = false; break;
    case GroupPart::SHARED_TOPICS: group.shared_topics.clear(); break;
    case GroupPart::TOPOLOGY: group.topology = nullptr; break;
  }
}

}  // namespace

Result<void> replay(ModernGroup& group, GroupPart part, const std::string& name, std::optional<BytesView> value) {
  using namespace wire;
  if (!value) {
    replay_tombstone(group, part, name);
    return {};
  }
  switch (part) {
    case GroupPart::HEADER:
      return read_by_type<ConsumerGroupMetadataValue, ShareGroupMetadataValue, StreamsGroupMetadataValue>(
          group.type, *value, [&](const auto& read) { group.header = header_in(read); });
    case GroupPart::ASSIGNMENT_EPOCH:
      return read_value<ConsumerGroupTargetAssignmentMetadataValue>(*value, [&](const auto& read) {
        group.assignment_epoch = read.assignment_epoch;
        group.assignment_timestamp = read.assignment_timestamp;
      });
    case GroupPart::PROFILE:
      return read_by_type<ConsumerGroupMemberMetadataValue, ShareGroupMemberMetadataValue,
                          StreamsGroupMemberMetadataValue>(
          group.type, *value, [&](const auto& read) { replace_in_member(group, name, profile_in(read)); });
    case GroupPart::TARGET:
      return read_by_type<ConsumerGroupTargetAssignmentMemberValue, ConsumerGroupTargetAssignmentMemberValue,
                          StreamsGroupTargetAssignmentMemberValue>(group.type, *value, [&](const auto& read) {
        group.targets.set(name, std::make_shared<Assignment>(target_in(read)));
      });
    case GroupPart::PROGRESS:
      return read_by_type<ConsumerGroupCurrentMemberAssignmentValue, ShareGroupCurrentMemberAssignmentValue,
                          StreamsGroupCurrentMemberAssignmentValue>(
          group.type, *value, [&](const auto& read) { replace_in_member(group, name, progress_in(read)); });
    case GroupPart::MATCHES:
      return read_value<ConsumerGroupRegularExpressionValue>(
          *value, [&](const auto& read) { group.set_matches(name, sorted_set(read.topics)); });
    case GroupPart::SHARED_TOPICS:
      return read_value<ShareGroupStatePartitionMetadataValue>(
          *value, [&](const auto& read) { group.shared_topics = shared_topics_in(read); });
    case GroupPart::TOPOLOGY:
      return read_value<StreamsGroupTopologyValue>(
          *value, [&](const auto& read) { group.topology = std::make_shared<streams::Topology>(read); });
    case GroupPart::PARTITION_METADATA: group.has_partition_metadata = true;
  }
  return {};
}

}  // namespace castellan::group
