// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/group/describe.h"

#include "coordinator/group/consumer/heartbeat.h"
#include "coordinator/group/coordinator.h"
#include "coordinator/group/streams/topology.h"

namespace castellan::group {

namespace {

template <class Described>
std::vector<std::string_view> topics_shown(const Described& group) {
  std::vector<std::string_view> names;
  if constexpr (requires { group.topology; }) {
    if (group.topology && group.topology->subtopologies) names = streams::topic_names(*group.topology->subtopologies);
  } else {
    for (const auto& member : group.members) {
      for (const auto& topic : member.assignment.topic_partitions) names.emplace_back(topic.topic_name);
      if constexpr (requires { member.target_assignment; })
        for (const auto& topic : member.target_assignment.topic_partitions) names.emplace_back(topic.topic_name);
    }
  }
  return names;
}

// `of_group` and `of_member` fill in what is their protocol's own.
template <class Response, class Asked, class OfGroup, class OfMember>
Response describe_each(const Coordinator& coordinator, const Asked& request, const security::Rights& rights,
                       GroupType type, OfGroup of_group, OfMember of_member) {
  const auto find = [&](const std::string& id) -> Result<GroupPointer> {
    TRY_VOID(coordinator.check_enabled(type));
    TRY_VOID(rights.require(AclOperation::DESCRIBE, Resource::group(id)));
    if (id.empty()) return unexpected({ErrorCode::INVALID_GROUP_ID});
    TRY(GroupPointer group, coordinator.committed_group(id));
    TRY_VOID(check_type(group, id, type));
    return group;
  };
  Response response;
  for (const std::string& id : request.group_ids) {
    auto& described = response.groups.emplace_back();
    described.group_id = id;
    const auto found = find(id);
    if (!found) {
      set_error(described, found.error());
      continue;
    }
    const ModernGroup& group = *as_modern(*found);
    described.group_state = group.state();
    described.group_epoch = group.header.epoch;
    described.assignment_epoch = group.assignment_epoch;
    if (request.include_authorized_operations)
      described.authorized_operations = rights.authorized_operations(Resource::group(id));
    of_group(group, described);
    for (const auto& [member_id, member] : group.members) {
      auto& entry = described.members.emplace_back();
      entry.member_id = member_id;
      entry.member_epoch = member->progress.epoch;
      put_profile(member->profile, entry);
      of_member(group, *member, entry);
    }
    const auto is_hidden = [&](std::string_view name) {
      return !rights.allow(AclOperation::DESCRIBE, Resource::topic(name));
    };
    if (rights.are_limited() && std::ranges::any_of(topics_shown(described), is_hidden)) {
      described = {.group_id = id};
      set_error(described, {ErrorCode::TOPIC_AUTHORIZATION_FAILED,
                            "The group has described topic(s) that the client is not authorized to describe."});
    }
  }
  return response;
}

template <class Described>
void describe_partitions(const Assignment& assignment, const Metadata& metadata, Described& described) {
  to_topics(assignment, described.topic_partitions);
  for (auto& topic : described.topic_partitions) topic.topic_name = metadata.topic_name(topic.topic_id).value_or("");
  std::erase_if(described.topic_partitions, [](const auto& topic) { return topic.topic_name.empty(); });
}

using OfStreams = wire::StreamsGroupDescribeResponse;

void describe_topology(const ModernGroup& group, const Metadata& metadata, OfStreams::Topology& described) {
  const bool is_ready = group.soft.configured && !group.soft.configured->obstacle;
  described.epoch = group.topology->value.epoch;
  auto& entries = described.subtopologies.emplace();
  for (const streams::Subtopology& subtopology : group.topology->value.subtopologies) {
    auto& entry = entries.emplace_back();
    streams::copy_subtopology(subtopology, entry);
    std::ranges::sort(entry.source_topics);
    std::ranges::sort(entry.repartition_sink_topics);
    for (auto* topics : {&entry.repartition_source_topics, &entry.state_changelog_topics}) {
      std::ranges::sort(*topics, {}, &OfStreams::TopicInfo::name);
      for (auto& topic : *topics)
        if (is_ready) topic.partitions = metadata.partition_count(topic.name);
    }
  }
  std::ranges::sort(entries, {}, &OfStreams::Subtopology::subtopology_id);
}

void describe_tasks(const ModernGroup& group, const Member& member, OfStreams::Member& entry) {
  const auto put = [&](const Assignment& tasks, OfStreams::Assignment& to) {
    streams::to_tasks(group, tasks, to.active_tasks, to.standby_tasks, to.warmup_tasks);
  };
  put(united(member.progress.assigned, member.progress.revoking), entry.assignment);
  put(group.target(entry.member_id), entry.target_assignment);
  const auto* reported = group.soft.task_offsets.find(entry.member_id);
  if (!reported) return;
  for (const auto& [task, offset] : (*reported)->offsets)
    entry.task_offsets.push_back({task.first, task.second, offset, {}});
  for (const auto& [task, offset] : (*reported)->end_offsets)
    entry.task_end_offsets.push_back({task.first, task.second, offset, {}});
}

}  // namespace

wire::ConsumerGroupDescribeResponse describe(const Coordinator& coordinator,
                                             const wire::ConsumerGroupDescribeRequest& request,
                                             const security::Rights& rights) {
  const auto of_group = [&](const ModernGroup& group, auto& described) {
    described.assignor_name = consumer::assignor_of(group, coordinator.configuration());
  };
  const auto of_member = [&](const ModernGroup& group, const Member& member, auto& entry) {
    describe_partitions(united(member.progress.assigned, member.progress.revoking), coordinator.metadata(),
                        entry.assignment);
    describe_partitions(group.target(entry.member_id), coordinator.metadata(), entry.target_assignment);
    entry.member_type = member.profile.classic ? 0 : 1;
  };
  return describe_each<wire::ConsumerGroupDescribeResponse>(coordinator, request, rights, GroupType::CONSUMER, of_group,
                                                            of_member);
}

wire::ShareGroupDescribeResponse describe(const Coordinator& coordinator,
                                          const wire::ShareGroupDescribeRequest& request,
                                          const security::Rights& rights) {
  const auto of_group = [](const ModernGroup&, auto& described) { described.assignor_name = "simple"; };
  const auto of_member = [&](const ModernGroup&, const Member& member, auto& entry) {
    describe_partitions(member.progress.assigned, coordinator.metadata(), entry.assignment);
  };
  return describe_each<wire::ShareGroupDescribeResponse>(coordinator, request, rights, GroupType::SHARE, of_group,
                                                         of_member);
}

wire::StreamsGroupDescribeResponse describe(const Coordinator& coordinator,
                                            const wire::StreamsGroupDescribeRequest& request,
                                            const security::Rights& rights) {
  constexpr int8_t not_stored = 1;  // in Apache Kafka only a plugin keeps descriptions
  const auto of_group = [&](const ModernGroup& group, auto& described) {
    described.assignor_name = "sticky";
    if (group.topology) describe_topology(group, coordinator.metadata(), described.topology.emplace());
    if (request.include_topology_description) described.topology_description_status = not_stored;
  };
  return describe_each<OfStreams>(coordinator, request, rights, GroupType::STREAMS, of_group, describe_tasks);
}

}  // namespace castellan::group
