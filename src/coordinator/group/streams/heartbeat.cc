// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/group/streams/heartbeat.h"

#include <fmt/ranges.h>

#include <ranges>

#include "common/base/trimmed.h"
#include "coordinator/group/modern/reconcile.h"
#include "coordinator/group/streams/sticky_assignor.h"

namespace castellan::group::streams {

namespace {

using Heartbeat = wire::StreamsGroupHeartbeatRequest;

constexpr ErrorCode invalid_request = ErrorCode::INVALID_REQUEST;
constexpr int16_t version_knows_missing_tags = 1;

void add_status(StreamsAnswer& response, StatusCode code, const std::string& detail) {
  response.status->push_back({static_cast<int8_t>(code), shortened(detail), {}});
}

MemberMetadata profile_after(const MemberHeartbeat& beat, const Heartbeat& request, const MemberMetadata& before) {
  MemberMetadata profile = beat.applied_to(before);
  if (beat.joins()) profile.rack_id = beat.rack_id;  // A static member may come back without one.
  if (request.topology) profile.topology_epoch = request.topology->epoch;
  if (request.process_id) profile.process_id = *request.process_id;
  if (request.client_tags) profile.tags = from_pairs(*request.client_tags);
  if (request.user_endpoint) profile.endpoint.emplace(request.user_endpoint->host, request.user_endpoint->port);
  else if (beat.joins()) profile.endpoint.reset();
  return profile;
}

// A static member may come back from another host without a rebalance.
bool calls_for_epoch(const MemberHeartbeat& beat, const MemberMetadata& before, const MemberMetadata& after) {
  const auto placement = [](const MemberMetadata& profile) {
    return std::tie(profile.topology_epoch, profile.rack_id, profile.tags, profile.process_id);
  };
  return beat.instance_id ? placement(before) != placement(after) : before != after;
}

Result<void> take_topology(Edit& edit, const Heartbeat& request) {
  const auto known = edit.group().topology;
  if (!request.topology) {
    if (known) return {};
    return fail(ErrorCode::FENCED_MEMBER_EPOCH, "Group {} has no topology. The member has to join again.",
                request.group_id);
  }
  wire::StreamsGroupTopologyValue value;
  value.epoch = request.topology->epoch;
  for (const auto& given : request.topology->subtopologies) {
    Subtopology& subtopology = value.subtopologies.emplace_back();
    copy_subtopology(given, subtopology);
    for (const auto& together : given.copartition_groups)
      subtopology.copartition_groups.push_back(
          {together.source_topics, together.source_topic_regex, together.repartition_source_topics, {}});
  }
  if (!known) edit.write(GroupPart::TOPOLOGY, "", value_of(value));
  else if (value.epoch >= known->value.epoch && !known->is_same(Topology(value)))
    return fail(
        invalid_request,
        "Group {} has another topology, which cannot be updated. Delete the group, or take another application.id.",
        request.group_id);
  return {};
}

std::vector<std::string_view> rack_aware_tags(const Edit& edit) {
  const std::string* own =
      edit.metadata.own_setting(edit.group().id, config::GroupKey<>("streams.rack.aware.assignment.tags"));
  std::vector<std::string_view> tags;
  for (const auto part : std::views::split(own ? *own : edit.configuration.rack_aware_tags, ','))
    if (const auto tag = trimmed({part.begin(), part.end()}); !tag.empty()) tags.push_back(tag);
  return tags;
}

// Configures the topology when that is due. A new epoch when `members_changed`, or what the targets were made from.
Result<void> refresh_topology(Edit& edit, bool members_changed) {
  const ModernGroup& group = edit.group();
  GroupHeader header = group.header;
  if (std::exchange(edit.soft().metadata_revision, edit.metadata.revision()) != edit.metadata.revision())
    header.metadata_hash = metadata_hash(edit);
  if (!group.soft.configured || header.metadata_hash != group.header.metadata_hash) {
    TRY(ConfiguredTopology configured, configure(*group.topology, edit.metadata));
    edit.soft().configured = std::make_shared<ConfiguredTopology>(std::move(configured));
  }
  header.validated_topology_epoch = group.soft.configured->obstacle ? -1 : group.topology->value.epoch;
  header.assignment_configs = {
      {"num.standby.replicas", std::to_string(edit.setting(edit.configuration.standby_replicas))}};
  if (const auto tags = rack_aware_tags(edit); !tags.empty())
    header.assignment_configs["rack.aware.assignment.tags"] =
        fmt::format("{}", fmt::join(tags, ",")).substr(0, INT16_MAX);
  if (members_changed || header != group.header) edit.next_epoch(header);
  return {};
}

Result<void> check_owned(const Heartbeat& request, const ConfiguredTopology& configured) {
  if (configured.obstacle || !request.active_tasks) return {};
  for (const auto* list : {&request.active_tasks, &request.standby_tasks, &request.warmup_tasks}) {
    for (const auto& owned : **list) {
      const auto tasks = configured.tasks.find(fingerprint(owned.subtopology_id));
      if (tasks == configured.tasks.end())
        return fail(invalid_request, "The topology has no subtopology {}.", owned.subtopology_id);
      for (const int32_t task : owned.partitions)
        if (task < 0 || task >= tasks->second)
          return fail(invalid_request, "Subtopology {} has {} tasks, and no task {}.", owned.subtopology_id,
                      tasks->second, task);
    }
  }
  return {};
}

Result<void> take_task_offsets(Edit& edit, const Heartbeat& request) {
  if (!request.task_offsets && !request.task_end_offsets) return {};
  auto& known = edit.soft().task_offsets[request.member_id];
  TaskOffsets next = known ? *known : TaskOffsets{};
  for (const auto& [said, kept] :
       {std::pair(&request.task_offsets, &next.offsets), {&request.task_end_offsets, &next.end_offsets}}) {
    if (!*said) continue;
    kept->clear();
    for (const auto& task : **said)
      if (!kept->try_emplace({task.subtopology_id, task.partition}, task.offset).second)
        return fail(invalid_request, "Task {}_{} has two offsets.", task.subtopology_id, task.partition);
  }
  known = std::make_shared<TaskOffsets>(std::move(next));
  return {};
}

void assign_or_add_status(Edit& edit, StreamsAnswer& response) {
  const ModernGroup& group = edit.group();
  if (edit.now.monotonic < group.soft.delayed_until)
    add_status(response, StatusCode::ASSIGNMENT_DELAYED,
               "The first assignment waits for more members: streams.initial.rebalance.delay.ms.");
  else if (is_assignment_due(edit))
    set_targets(edit, assign_sticky(group, *group.soft.configured,
                                    static_cast<size_t>(edit.setting(edit.configuration.standby_replicas))));
  else if (group.assignment_epoch < group.header.epoch)
    add_status(response, StatusCode::ASSIGNMENT_DELAYED,
               "The next assignment waits for streams.assignment.interval.ms.");
}

void add_partitions(const Edit& edit, const std::vector<StreamsAnswer::TaskIds>& tasks,
                    std::vector<StreamsAnswer::TopicPartition>& topics) {
  for (const auto& entry : tasks) {
    for (const std::string& topic : inputs_of(*edit.group().topology->find(fingerprint(entry.subtopology_id)))) {
      const auto end = std::ranges::lower_bound(entry.partitions, edit.metadata.partition_count(topic));
      if (end != entry.partitions.begin()) topics.push_back({topic, {entry.partitions.begin(), end}, {}});
    }
  }
}

// Where interactive queries find the state of each partition.
std::vector<StreamsAnswer::EndpointToPartitions> endpoints_of(const Edit& edit) {
  std::vector<StreamsAnswer::EndpointToPartitions> endpoints;
  for (const auto& [id, member] : edit.group().members) {
    if (!member->profile.endpoint) continue;
    auto& entry = endpoints.emplace_back();
    std::tie(entry.user_endpoint.host, entry.user_endpoint.port) = *member->profile.endpoint;
    std::vector<StreamsAnswer::TaskIds> active, standby, warmup;
    to_tasks(edit.group(), member->progress.assigned, active, standby, warmup);
    add_partitions(edit, active, entry.active_partitions);
    add_partitions(edit, standby, entry.standby_partitions);
    add_partitions(edit, warmup, entry.standby_partitions);
  }
  return endpoints;
}

void add_tasks(Edit& edit, const Heartbeat& request, const Member& before, StreamsAnswer& response) {
  const MemberPointer member = edit.group().member(request.member_id);
  response.member_id = request.member_id;
  response.member_epoch = member->progress.epoch;
  const bool other_tasks = member->progress.assigned != before.progress.assigned;
  // A member reports its tasks when it joins, and after it has missed a response. Tasks also change within an epoch.
  if (other_tasks || request.active_tasks)
    to_tasks(edit.group(), member->progress.assigned, response.active_tasks.emplace(), response.standby_tasks.emplace(),
             response.warmup_tasks.emplace());
  if (member->profile.endpoint != before.profile.endpoint || (other_tasks && member->profile.endpoint))
    ++edit.soft().endpoints_epoch;
  response.endpoint_information_epoch = edit.soft().endpoints_epoch;
  if (request.endpoint_information_epoch != response.endpoint_information_epoch)
    response.partitions_by_user_endpoint = endpoints_of(edit);
}

void add_statuses(const Edit& edit, const MemberMetadata& profile, int16_t version, StreamsAnswer& response) {
  const ModernGroup::Soft& soft = edit.group().soft;
  if (const auto& obstacle = soft.configured->obstacle) add_status(response, obstacle->first, obstacle->second);
  response.missing_topics = soft.configured->missing;
  if (!soft.shutdown_by.empty())
    add_status(response, StatusCode::SHUTDOWN_APPLICATION,
               fmt::format("Member {} has failed and asks the whole application to shut down.", soft.shutdown_by));
  auto tags = rack_aware_tags(edit);
  std::erase_if(tags, [&](std::string_view tag) { return profile.tags.contains(std::string(tag)); });
  if (!tags.empty() && version >= version_knows_missing_tags)
    add_status(response, StatusCode::MISSING_CLIENT_TAGS,
               fmt::format("The group asks for tags that the member has not. Set client.tag.{}.",
                           fmt::join(tags, ", client.tag.")));
}

}  // namespace

Result<void> check(const Heartbeat& request) {
  TRY_VOID(check_beat(GroupType::STREAMS, request.group_id, beat_of(request)));
  const bool joins = request.member_epoch == joining_epoch;
  for (const auto* tasks : {&request.active_tasks, &request.standby_tasks, &request.warmup_tasks}) {
    if (joins && (!*tasks || !(*tasks)->empty()))
      return fail(invalid_request, "A member that joins has to give empty lists of tasks.");
    if (tasks->has_value() != request.active_tasks.has_value())
      return fail(invalid_request, "ActiveTasks, StandbyTasks and WarmupTasks are given together or not at all.");
  }
  if (joins != request.topology.has_value())
    return fail(invalid_request, "A member gives its Topology when it joins, and only then.");
  if (!joins) return {};
  if (request.topology->epoch < 0)
    return fail(ErrorCode::STREAMS_INVALID_TOPOLOGY_EPOCH, "The topology's epoch is {}; the least is 0.",
                request.topology->epoch);
  for (const auto& subtopology : request.topology->subtopologies) {
    if (!subtopology.source_topic_regex.empty())
      return fail(
          invalid_request,
          "A streams group cannot subscribe by regular expression. Name the topics, or use group.protocol=classic.");
    for (const auto& changelog : subtopology.state_changelog_topics)
      if (changelog.partitions != 0)
        return fail(ErrorCode::STREAMS_INVALID_TOPOLOGY,
                    "Changelog topic {} asks for {} partitions. Give 0: it gets one for each task.", changelog.name,
                    changelog.partitions);
  }
  return {};
}

Result<StreamsAnswer> heartbeat(Edit& edit, MemberHeartbeat beat, const Heartbeat& request, int16_t version) {
  const ModernGroup& group = edit.group();
  const bool is_new_group = !group.topology;
  if (group.members.empty())
    edit.soft().delayed_until =
        edit.now.monotonic + std::chrono::milliseconds(edit.setting(edit.configuration.streams_initial_delay_ms));
  if (request.active_tasks)
    beat.owned = from_tasks(*request.active_tasks, *request.standby_tasks, *request.warmup_tasks);
  TRY(const MemberPointer before, admit(edit, beat));
  const MemberMetadata profile = profile_after(beat, request, before->profile);
  update_profile(edit, beat.member_id, profile);
  TRY_VOID(take_topology(edit, request));
  TRY_VOID(refresh_topology(edit, calls_for_epoch(beat, before->profile, profile)));
  TRY_VOID(check_owned(request, *group.soft.configured));
  TRY_VOID(take_task_offsets(edit, request));

  StreamsAnswer response;
  if (profile.topology_epoch < group.topology->value.epoch)
    add_status(response, StatusCode::STALE_TOPOLOGY,
               fmt::format("The member's topology has epoch {}, the group's {}.", profile.topology_epoch,
                           group.topology->value.epoch));
  assign_or_add_status(edit, response);
  TRY_VOID(reconcile(edit, beat, false));
  add_tasks(edit, request, *before, response);
  if (is_new_group) response.endpoint_information_epoch = edit.soft().endpoints_epoch = 0;  // it counts from here
  add_statuses(edit, profile, version, response);
  // Clients measure their timeout for missing topics in heartbeat intervals.
  response.heartbeat_interval_ms = group.soft.configured->obstacle
                                       ? static_cast<int32_t>(edit.setting(edit.protocol().heartbeat_interval_ms))
                                       : heartbeat_interval_ms(edit, beat, *before);
  response.task_offset_interval_ms = static_cast<int32_t>(edit.setting(edit.configuration.task_offset_interval_ms));
  response.acceptable_recovery_lag = edit.setting(edit.configuration.acceptable_recovery_lag);
  return response;
}

}  // namespace castellan::group::streams
