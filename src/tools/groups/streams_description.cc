// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/groups/streams_description.h"

#include <algorithm>

#include "protocol/wire/messages/streams_group_describe_request.h"

namespace castellan::cli::admin {
namespace {

using Streams = wire::StreamsGroupDescribeResponse;

std::string tasks_text(const Streams::Assignment& assignment, std::string_view prefix) {
  std::string text;
  for (const auto& [role, tasks] :
       {std::pair("ACTIVE", &assignment.active_tasks), std::pair("STANDBY", &assignment.standby_tasks),
        std::pair("WARMUP", &assignment.warmup_tasks)}) {
    if (!tasks->empty()) text += fmt::format("{}{}: ", prefix, role);
    for (const auto& one : *tasks) text += fmt::format("{}:[{}]; ", one.subtopology_id, joined(one.partitions));
  }
  return text;
}

void print_streams_members(Invocation& run, const StreamsGroup& group) {
  const bool verbose = run.has("verbose");
  Table table{{"GROUP", 15},
              {"TARGET-ASSIGNMENT-EPOCH", 25, Column::fixed, verbose},
              {"TOPOLOGY-EPOCH", 14, Column::fixed, verbose},
              {"MEMBER", 15},
              {"MEMBER-PROTOCOL", 15, Column::fixed, verbose},
              {"MEMBER-EPOCH", 15, Column::fixed, verbose},
              {"PROCESS", 15},
              {"CLIENT-ID", 15},
              {"ASSIGNMENTS", 0, Column::fixed}};
  for (const auto& one : group.members) {
    table.add({group.group_id, group.assignment_epoch, group.topology ? group.topology->epoch : -1, one.member_id,
               std::string(one.is_classic ? "classic" : "streams"), one.member_epoch, one.process_id, one.client_id,
               tasks_text(one.assignment, "") + (verbose ? tasks_text(one.target_assignment, "TARGET-") : "")});
  }
  table.print(run, {.before = ""});
}

void print_streams_state(Invocation& run, const StreamsGroup& group, const Node& coordinator) {
  const bool verbose = run.has("verbose");
  Table table{{"GROUP", 15},
              {"COORDINATOR (ID)", 25},
              {"ASSIGNOR", 15},
              {"STATE", 25},
              {"GROUP-EPOCH", 15, Column::fixed, verbose},
              {"TARGET-ASSIGNMENT-EPOCH", 25, Column::fixed, verbose},
              {"#MEMBERS", 0, Column::fixed}};
  table.add({group.group_id, coordinator_cell(coordinator, " "), group.assignor_name.value_or(""), group.group_state,
             group.group_epoch, group.assignment_epoch, std::ssize(group.members)});
  table.print(run, {.before = ""});
}

// What the active tasks read.
Partitions active_partitions(const StreamsGroup& group) {
  std::map<std::string, Names> sources;
  for (const auto& part : subtopologies_of(group)) {
    Names& topics = sources[part.subtopology_id] = part.source_topics;
    for (const auto& topic : part.repartition_source_topics) topics.push_back(topic.name);
  }
  Partitions partitions;
  for (const auto& member : group.members) {
    for (const auto& tasks : member.assignment.active_tasks) {
      for (const std::string& topic : sources[tasks.subtopology_id]) {
        for (const int32_t index : tasks.partitions) partitions.push_back({topic, index});
      }
    }
  }
  return partitions;
}

Result<void> print_streams_offsets(Invocation& run, const StreamsGroup& group) {
  const bool verbose = run.has("verbose");
  TRY(GroupOffsets committed, committed_offsets(run.admin(), group.group_id));
  const Partitions active = active_partitions(group);
  std::set<Partition> shown(active.begin(), active.end());
  for (const auto& [partition, at] : committed) {
    if (at.offset && reads_topic(group, partition.topic)) shown.insert(partition);
  }
  if (shown.empty() && group.members.empty()) return {};
  const Partitions partitions = hash_order(Partitions(shown.begin(), shown.end()));
  TRY(const Offsets starts, offsets_at(run.admin(), partitions, time_earliest));
  TRY(const Offsets ends, offsets_at(run.admin(), partitions, time_latest));
  Table table{{"GROUP", 15},
              {"TOPIC", 15},
              {"PARTITION", 10},
              {"CURRENT-OFFSET", 15, Column::fixed, verbose},
              {"LEADER-EPOCH", 15, Column::fixed, verbose},
              {"LOG-END-OFFSET", 15, Column::fixed, verbose},
              {"OFFSET-LAG", verbose ? 15U : 0U, Column::fixed}};
  for (const Partition& one : partitions) {
    const GroupOffset& at = committed[one];
    table.add({group.group_id, one.topic, one.index, at.offset, at.leader_epoch, ends.at(one),
               ends.at(one) - at.offset.value_or(starts.at(one))});
  }
  table.print(run, {.before = ""});
  return {};
}

std::string topology_nodes_text(const Invocation& run, const std::vector<Streams::TopologyDescriptionNode>& nodes) {
  enum Type : int8_t { source = 1, processor, sink };
  const auto sorted = [&run](Names names, const char* if_none) {
    std::ranges::sort(names);
    return names.empty() ? if_none : run.for_output(joined(names, ", "));
  };
  std::string text;
  for (const auto& node : nodes) {
    const std::string name = run.for_output(node.name);
    if (node.node_type == source)
      text += fmt::format("    Source: {} (topics: [{}])\n", name, sorted(node.source_topics, ""));
    if (node.node_type == processor)
      text += fmt::format("    Processor: {} (stores: [{}])\n", name, sorted(node.stores, ""));
    if (node.node_type == sink)
      text += fmt::format("    Sink: {} (topic: {})\n", name, run.for_output(node.sink_topic.value_or("null")));
    else text += fmt::format("      --> {}\n", sorted(node.successors, "none"));
    Names before;
    for (const auto& other : nodes) {
      if (contains(other.successors, node.name)) before.push_back(other.name);
    }
    if (node.node_type != source) text += fmt::format("      <-- {}\n", sorted(before, "none"));
  }
  return text + "\n";
}

void print_topology(Invocation& run, const StreamsGroup& group) {
  constexpr int8_t not_stored = 1;
  if (!group.topology_description) {
    run.exit_code = 1;
    return print_error(
        run, fmt::format("No topology description is {} for streams group '{}'.",
                         group.topology_description_status == not_stored ? "stored" : "available", group.group_id));
  }
  std::string text = "Topologies:\n";
  for (const auto& part : group.topology_description->subtopologies)
    text += fmt::format("   Sub-topology: {}\n{}", run.for_output(part.subtopology_id),
                        topology_nodes_text(run, part.nodes));
  size_t number = group.topology_description->subtopologies.size();
  for (const auto& store : group.topology_description->global_stores) {
    text += fmt::format("   Sub-topology: {} for global store (will not generate tasks)\n{}", number++,
                        topology_nodes_text(run, {store.source, store.processor}));
  }
  run.print("{}\n", text);
  run.row(Json::object().set("group", group.group_id).set("topology", text));
}

}  // namespace

Result<StreamsGroup> describe_streams_group(Invocation& run, const std::string& id) {
  const wire::StreamsGroupDescribeRequest request{.group_ids = {id},
                                                  .include_topology_description = run.has("topology")};
  TRY(auto response, run.admin().ask<Streams>("describeStreamsGroups", Route::group(id), request,
                                              [](const auto& response) { return first_code(response.groups); }));
  TRY_VOID(first_outcome(response.groups));
  return std::move(response.groups.front());
}

std::span<const Streams::Subtopology> subtopologies_of(const StreamsGroup& group) {
  if (group.topology && group.topology->subtopologies) return *group.topology->subtopologies;
  return {};
}

bool reads_topic(const StreamsGroup& group, const std::string& topic) {
  return std::ranges::any_of(subtopologies_of(group), [&](const Streams::Subtopology& part) {
    return contains(part.source_topics, topic) ||
           std::ranges::contains(part.repartition_source_topics, topic, &Streams::TopicInfo::name);
  });
}

Result<void> print_streams_group(Invocation& run, const std::string& id) {
  TRY(const StreamsGroup group, describe_streams_group(run, id));
  if (group.group_state == "Empty" && !run.has("topology"))
    run.warn("\nStreams group '{}' has no active members.\n", run.for_message(group.group_id));
  if (run.has("topology")) print_topology(run, group);
  else if (run.has("state")) print_streams_state(run, group, run.admin().responder());
  else if (!run.has("members")) return print_streams_offsets(run, group);
  else if (!group.members.empty()) print_streams_members(run, group);
  return {};
}

}  // namespace castellan::cli::admin
