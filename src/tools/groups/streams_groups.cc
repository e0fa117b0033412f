// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-streams-groups (KIP-1071).

#include <algorithm>

#include "client/admin/topics.h"
#include "tools/groups/group_offsets.h"
#include "tools/groups/streams_description.h"

namespace castellan::cli::admin {
namespace {

constexpr GroupKind streams_kind{"streams", "Streams", "Stable,Dead,Empty,Assigning,Reconciling,NotReady"};

Result<void> check_streams_groups(Invocation& run) {
  const Parsed& given = run.given;
  TRY_VOID(check_group_options(run, true));
  const bool topics = given.count({"input-topic", "all-input-topics"}) > 0;
  if (run.has("delete") && topics)
    return given.usage("Kafka Streams does not support topic-specific offset deletion from a streams group.");
  if (run.has("delete-offsets") && !(topics && run.has("group")))
    return given.usage(
        "Option [delete-offsets] takes the [group] and one of these options: [all-input-topics], [input-topic]");
  if (run.has("delete-all-internal-topics") && !run.has("delete")) {
    if (!run.has("reset-offsets"))
      return given.usage("Option [delete-all-internal-topics] takes one of these options: [delete], [reset-offsets]");
    if (!run.has("execute"))
      return given.usage("Option [delete-all-internal-topics] takes [execute] when [reset-offsets] is used.");
  }
  if (run.has("delete-internal-topic") && given.count({"reset-offsets", "execute"}) < 2)
    return given.usage("Option [delete-internal-topic] takes [reset-offsets] when [execute] is used.");
  if (given.count({"dry-run", "execute"}) > 0 && !run.has("reset-offsets"))
    return given.usage("Only Option [reset-offsets] accepts [execute] or [dry-run]");
  if (given.count({"list", "describe", "delete", "reset-offsets", "delete-offsets"}) != 1)
    return given.usage(
        "Command must include exactly one action: --list, --describe, --delete, --reset-offsets, or --delete-offsets.");
  return {};
}

bool is_input_of(const StreamsGroup& group, const std::string& topic) {
  return std::ranges::any_of(subtopologies_of(group),
                             [&](const auto& part) { return contains(part.source_topics, topic); });
}

Partitions input_partitions(const StreamsGroup& group, const GroupOffsets& offsets) {
  Partitions partitions = keys_in(offsets);
  std::erase_if(partitions, [&](const Partition& one) { return !is_input_of(group, one.topic); });
  return partitions;
}

// Those that the options want deleted.
Names doomed_topics(Invocation& run, const StreamsGroup& group) {
  if (!run.has("delete-all-internal-topics")) return hash_order(run.given.values("delete-internal-topic"));
  Names names;
  for (const auto& part : subtopologies_of(group)) {
    for (const auto* topics : {&part.repartition_source_topics, &part.state_changelog_topics}) {
      for (const auto& topic : *topics) {
        if (is_input_of(group, topic.name)) continue;
        if (is_streams_internal(topic.name, group.group_id)) names.push_back(topic.name);
        else
          print_error(run, fmt::format("The internal topic '{}' is not inferred as internal and thus will not be "
                                       "deleted with the group '{}'.",
                                       topic.name, group.group_id));
      }
    }
  }
  return hash_order(names);
}

// Says so, if the id is that of a consumer group. An application before its first start has no group, or only the
// offsets of an earlier reset.
Result<bool> refuse_consumer_group(Invocation& run, const std::string& id) {
  const auto group = describe_consumer_group(run.admin(), id);
  if (!group && group.error().code != ErrorCode::GROUP_ID_NOT_FOUND) return unexpected(group.error());
  if (!group || group->state == "Dead" || group->has_only_offsets) return false;
  print_error(run, fmt::format("Group '{}' is not a streams group. Use kafka-consumer-groups.sh or "
                               "kafka-streams-application-reset.sh to reset its offsets.",
                               id));
  return true;
}

Result<Reset> reset_streams_group(Invocation& run, const std::string& id) {
  const auto group = describe_streams_group(run, id);
  if (!group && (group.error().code != ErrorCode::GROUP_ID_NOT_FOUND || run.has("all-input-topics")))
    return unexpected(group.error());
  TRY(const bool is_refused, group ? refuse_active(run, id, group->group_state) : refuse_consumer_group(run, id));
  if (is_refused) return Reset{id};
  if (run.given.count({"all-input-topics", "input-topic", "from-file"}) == 0)
    return run.usage("One of the reset scopes should be defined: --all-input-topics, --input-topic.");
  TRY(const GroupOffsets current, committed_offsets(run.admin(), id));
  TRY(const Partitions partitions, run.has("all-input-topics")
                                       ? input_partitions(*group, current)
                                       : named_partitions(run, run.given.values("input-topic")));
  TRY_VOID(check_resettable(run, partitions));
  const auto is_of_group = [&](const Partition& one) {
    return current.contains(one) || reads_topic(*group, one.topic);
  };
  if (group && !subtopologies_of(*group).empty() && !std::ranges::all_of(partitions, is_of_group)) {
    print_error(run, fmt::format("One or more topics are not part of the group '{}'.", id));
    return Reset{id};
  }
  TRY(Reset reset, plan_reset(run, id, partitions, current));
  if (!run.has("execute") || reset.offsets.empty()) return reset;
  TRY_VOID(commit_offsets(run.admin(), id, reset.offsets));
  if (!group) report_new_group(run, id);
  if (const auto done = delete_topics(run.admin(), group ? doomed_topics(run, *group) : Names()); !done) {
    const bool missing = done.error().code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
    print_error(run, fmt::format("Deleting internal topics for group '{}' failed {}", id,
                                 missing ? "because the topics do not exist." : "due to " + run.text_of(done.error())));
  }
  return reset;
}

Result<void> delete_streams_offsets(Invocation& run) {
  const std::string id = run.value("group");
  if (!run.has("all-input-topics")) return delete_group_offsets(run, id, run.given.values("input-topic"));
  TRY(const StreamsGroup group, describe_streams_group(run, id));
  TRY(const GroupOffsets current, committed_offsets(run.admin(), id));
  Names named;
  for (const Partition& one : input_partitions(group, current))
    named.push_back(fmt::format("{}:{}", one.topic, one.index));
  return delete_group_offsets(run, id, named);
}

Result<void> delete_streams_groups(Invocation& run) {
  std::map<std::string, Names> topics;
  const auto delete_one = [&](const std::string& id) -> Result<void> {
    const auto group = describe_streams_group(run, id);
    if (!group && group.error().code != ErrorCode::GROUP_ID_NOT_FOUND) return unexpected(group.error());
    if (!group)
      return mistake("java.lang.IllegalArgumentException: Group '{}' does not exist or is not a streams group.", id);
    if (group->group_state != "Empty") return fail(ErrorCode::NON_EMPTY_GROUP, "Streams group '{}' is not EMPTY.", id);
    topics[id] = doomed_topics(run, *group);
    return delete_group(run.admin(), id);
  };
  TRY(Names gone, delete_chosen(run, streams_kind, delete_one));
  std::erase_if(gone, [&](const std::string& id) { return topics[id].empty(); });
  std::string failures;
  for (const std::string& id : gone) {
    const auto done = delete_topics(run.admin(), topics[id]);
    if (!done)
      failures += fmt::format("* Internal topics of the streams group '{}' could not be deleted due to: {}\n",
                              run.for_output(id), run.text_of(done.error()));
  }
  if (!failures.empty()) run.note_failure();
  if (!failures.empty()) run.print("Deletion of some associated internal topics failed:\n{}", failures);
  else if (!gone.empty())
    run.print("Deletion of associated internal topics of the streams groups ('{}') was successful.\n",
              run.for_output(joined(gone, "', '")));
  return {};
}

Result<void> act_on_streams_groups(Invocation& run) {
  if (run.has("list")) return print_group_list(run, streams_kind);
  if (run.has("delete")) return delete_streams_groups(run);
  if (run.has("delete-offsets")) return delete_streams_offsets(run);
  TRY(const Names ids, chosen_groups(run, streams_kind));
  if (run.has("describe")) {
    for (const std::string& id : ids) TRY_VOID(print_streams_group(run, id));
    return {};
  }
  std::vector<Reset> resets;
  for (const std::string& id : hash_order(ids)) {
    TRY(resets.emplace_back(), reset_streams_group(run, id));
  }
  Table table{
      {"GROUP", 30, Column::fixed}, {"TOPIC", 30, Column::fixed}, {"PARTITION", 10}, {"NEW-OFFSET", 15, Column::fixed}};
  print_resets(run, resets, table);
  if (!resets.empty() && std::ranges::all_of(resets, [](const Reset& one) { return one.offsets.empty(); }))
    run.exit_code = 1;
  return {};
}

}  // namespace

AdminTool streams_groups_tool() {
  static const std::vector<Option> flags = group_flags({
      shift_by_flag,
      by_duration_flag,
      {.name = "--topology", .help = "With --describe, shows the topology's processors, if the broker stores them."},
      {.name = "--input-topic",
       .value = "topic[:0,1,...]",
       .repeated = true,
       .help = "The input topic whose offsets are reset or deleted. May be repeated."},
      {.name = "--all-input-topics", .help = "Selects all input topics of the topology."},
      {.name = "--delete-internal-topic",
       .value = "topic",
       .repeated = true,
       .help = "An internal topic to delete during a reset."},
      {.name = "--delete-all-internal-topics",
       .help = "Deletes all changelog and repartition topics during a reset, or with the group."},
  });
  return {
      .program = "kafka-streams-groups",
      .purpose = "Lists, describes and deletes streams groups, and resets their offsets.",
      .flags = flags,
      .looking = {"list", "describe", "dry-run"},
      .what_stays = groups_stay,
      .check = check_streams_groups,
      .act = act_on_streams_groups,
      .report =
          [](Invocation& run, const Error& error) {
            report_group_error(run, streams_kind, error);
            return 1;
          },
      .native = {.changes_cluster = without("--list --describe --dry-run"),
                 .plain_argument = {"GROUP", "--group", PlainArgument::repeated, without("--list --all-groups")},
                 .examples = {{"List the streams groups with their states", "castellan streams-groups list --state"}}}};
}

}  // namespace castellan::cli::admin
