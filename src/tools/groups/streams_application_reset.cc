// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-streams-application-reset: the offsets of input topics are moved, the internal topics deleted.

#include <algorithm>

#include "client/admin/topics.h"
#include "common/base/saturating.h"
#include "tools/groups/group_offsets.h"
#include "tools/groups/reset_inputs.h"

namespace castellan::cli::admin {
namespace {

Result<void> check_application_reset(Invocation& run) {
  if (!run.has("application-id")) return run.given.usage("Missing required option(s) [application-id]");
  const FlagNames targets{"to-offset", "to-datetime", "by-duration", "to-earliest",
                          "to-latest", "from-file",   "shift-by"};
  for (const FlagName target : targets) TRY_VOID(run.given.exclude(target, targets));
  if (!run.has("bootstrap-server")) run.given.given["bootstrap-server"] = {"localhost:9092"};
  return run.accept_old_config_option("config-file");
}

Result<void> empty_the_group(Invocation& run, const std::string& id) {
  const auto group = describe_consumer_group(run.admin(), id);
  if (!group && group.error().code != ErrorCode::GROUP_ID_NOT_FOUND) return unexpected(group.error());
  if (!group || group->members.empty()) return {};
  if (run.has("force")) {
    run.print("Force deleting all active members in the group: {}\n", id);
    return run.has("dry-run") ? Result<void>() : remove_members(run.admin(), *group);
  }
  Names members;
  for (const GroupMember& member : group->members) members.push_back(member.id);
  return mistake(
      "java.lang.IllegalStateException: Consumer group '{}' is still active and has following members: [{}]. Make sure "
      "to stop all running application instances before running the reset tool. You can use option '--force' to remove "
      "active members from the group.",
      id, run.for_message(joined(members, ", ")));
}

// As --to-offset, --shift-by or --from-file say. Without an offset of its own, a consumer stands at the end.
Result<Offsets> numbered_offsets(Invocation& run, const std::string& id, Offsets ends) {
  if (run.has("from-file")) {
    TRY(auto groups, read_offsets_csv(run.value("from-file"), id));
    for (auto& [partition, offset] : ends) {
      if (!groups[id].contains(partition))
        return mistake("{} has no line for {}", run.value("from-file"), partition.text());
      offset = groups[id][partition];
    }
    return ends;
  }
  const bool shifts = run.has("shift-by");
  TRY(const int64_t number, run.given.long_number(shifts ? FlagName("shift-by") : FlagName("to-offset"), 0));
  TRY(GroupOffsets current, committed_offsets(run.admin(), id));
  for (auto& [partition, offset] : ends)
    offset = shifts ? saturating_add(current[partition].offset.value_or(offset), number) : number;
  return ends;
}

Result<Offsets> input_offsets(Invocation& run, const std::string& id, const Partitions& partitions) {
  TRY(Offsets starts, offsets_at(run.admin(), partitions, time_earliest));
  TRY(Offsets ends, offsets_at(run.admin(), partitions, time_latest));
  if (run.given.count({"to-datetime", "by-duration"}) > 0) {
    TRY(const int64_t time, reset_time(run));
    TRY(Offsets offsets, offsets_at(run.admin(), partitions, time));
    for (const Partition& one : partitions) {
      if (offsets[one] >= 0) continue;
      run.print(
          "Partition {} from topic {} is empty, without a committed record. Falling back to latest known offset.\n",
          one.index, one.topic);
      offsets[one] = ends[one];
    }
    return offsets;
  }
  if (run.given.count({"to-offset", "shift-by", "from-file"}) == 0) return run.has("to-latest") ? ends : starts;
  TRY(Offsets offsets, numbered_offsets(run, id, ends));
  for (const Partition& one : run.has("from-file") ? partitions : hash_order(partitions, partitions.size())) {
    const int64_t wanted = offsets[one];
    const bool high = wanted >= ends[one];
    if (!high && wanted > starts[one]) continue;
    offsets[one] = high ? ends[one] : starts[one];
    run.print("New offset ({}) is {} offset. Value will be set to {}\n", wanted,
              high ? "higher than latest" : "lower than earliest", offsets[one]);
  }
  return offsets;
}

// Returns the partitions of --input-topics or --intermediate-topics. Topics that are missing are named, and make the
// exit code 1.
Partitions existing_partitions(Invocation& run, const Topics& all, const std::string& role) {
  const Names names = run.list(role == "input" ? FlagName("input-topics") : FlagName("intermediate-topics"));
  std::string missing;
  for (const std::string& name : names) {
    if (!all.by_name.contains(name)) missing += fmt::format("Topic:{}{}\n", role == "input" ? " " : "", name);
  }
  if (!missing.empty()) {
    run.print("Following {} topics are not found, skipping them\n{}", role, missing);
    run.exit_code = 1;
  }
  Partitions partitions;
  for (const std::string& name : hash_order(names, names.size())) {
    for (const Partition& one : all.partitions_of(name)) partitions.push_back(one);
  }
  return hash_order(partitions);
}

Result<void> move_application_offsets(Invocation& run, const std::string& id, const Topics& all) {
  const Names input_topics = run.list("input-topics"), intermediate_topics = run.list("intermediate-topics");
  if (run.has("intermediate-topics"))
    run.print("WARN: `--intermediate-topics` is deprecated and will be removed in a future release\n");
  if (input_topics.empty() && intermediate_topics.empty())
    run.print("No input or intermediate topics specified. Skipping seek.\n");
  if (!input_topics.empty()) run.print("Reset-offsets for input topics [{}]\n", joined(input_topics, ", "));
  if (!intermediate_topics.empty())
    run.print("Seek-to-end for intermediate topics [{}]\n", joined(intermediate_topics, ", "));
  const Partitions inputs = existing_partitions(run, all, "input");
  const Partitions intermediates = existing_partitions(run, all, "intermediate");
  if (inputs.empty() && intermediates.empty()) return {};

  if (!inputs.empty()) run.print("Following input topics offsets will be reset to (for consumer group {})\n", id);
  TRY(Offsets offsets, input_offsets(run, id, inputs));
  for (const Partition& one : inputs)
    run.print("Topic: {} Partition: {} Offset: {}\n", one.topic, one.index, offsets[one]);
  if (!intermediates.empty())
    run.print("Following intermediate topics offsets will be reset to end (for consumer group {})\n", id);
  for (const Partition& one : intermediates) run.print("Topic: {}\n", one.topic);
  TRY(Offsets ends, offsets_at(run.admin(), intermediates, time_latest));
  offsets.merge(ends);
  for (const auto& [one, offset] : offsets) run.row(json_of(one).set("newOffset", offset));
  if (!run.has("dry-run")) TRY_VOID(commit_offsets(run.admin(), id, offsets));
  run.print("Done.\n");
  return {};
}

Result<void> delete_application_topics(Invocation& run, const std::string& id, const Topics& all) {
  Names inferred = all.names;
  std::erase_if(inferred, [&](const std::string& name) { return all.by_name.at(name).internal; });
  inferred = hash_order(inferred);
  std::erase_if(inferred, [&](const std::string& name) {
    return !is_streams_internal(name, id) || contains(run.list("input-topics"), name) ||
           contains(run.list("intermediate-topics"), name);
  });
  const Names named = run.list("internal-topics");
  if (!std::ranges::all_of(named, [&](const std::string& name) { return contains(inferred, name); })) {
    return mistake(
        "java.lang.IllegalArgumentException: Invalid topic specified in the --internal-topics option. Ensure that the "
        "topics specified are all internal topics. Do a dry run without the --internal-topics option to see the list "
        "of all internal topics that can be deleted.");
  }
  const Names& names = named.empty() ? inferred : named;
  run.print("Deleting {} internal topics [{}]\n", named.empty() ? "inferred" : "specified", joined(names, ", "));
  for (const std::string& name : names) run.row(Json::object().set("topic", name).set("delete", true));
  if (!run.has("dry-run")) TRY_VOID(delete_topics(run.admin(), hash_order(names)));
  run.print("Done.\n");
  return {};
}

Result<void> reset_application(Invocation& run) {
  const std::string id = run.value("application-id");
  TRY_VOID(empty_the_group(run, id));
  TRY(const Topics all, all_topics(run.admin()));
  if (run.has("dry-run"))
    run.print("----Dry run displays the actions which will be performed when running Streams Reset Tool----\n");
  TRY_VOID(move_application_offsets(run, id, all));
  return delete_application_topics(run, id, all);
}

}  // namespace

AdminTool streams_application_reset_tool() {
  static constexpr Option flags[] = {
      {.name = "--application-id", .value = "id", .help = "REQUIRED: The application.id of the application."},
      {.name = "--input-topics",
       .value = "topic,...",
       .repeated = true,
       .help = "The input topics whose offsets are reset. The default target is the earliest offset."},
      {.name = "--intermediate-topics",
       .value = "topic,...",
       .repeated = true,
       .help = "Deprecated. The topics whose offsets are reset to the latest offset."},
      {.name = "--internal-topics",
       .value = "topic,...",
       .repeated = true,
       .help = "Deletes only these internal topics."},
      {.name = "--dry-run", .help = "Shows the planned changes, and changes nothing."},
      {.name = "--force", .help = "Removes the remaining members from the group."},
      {.name = "--to-earliest", .help = "Resets to the earliest offset of each partition."},
      {.name = "--to-latest", .help = "Resets to the latest offset of each partition."},
      {.name = "--to-offset", .value = "offset", .help = "Resets to this offset, or to the nearest valid offset."},
      {.name = "--to-datetime",
       .value = "YYYY-MM-DDThh:mm:ss.sss",
       .help = "Resets to the first record at or after this time."},
      {.name = "--from-file",
       .value = "file",
       .help = "Resets to the offsets in a CSV file with lines of TOPIC,PARTITION,OFFSET."},
      shift_by_flag,
      by_duration_flag,
      {.name = "--config-file", .value = "file", .help = "Deprecated: use --command-config."},
  };
  return {
      .program = "kafka-streams-application-reset",
      .purpose =
          "Resets the offsets of a stopped Kafka Streams application, and permanently deletes its internal "
          "topics.\nOutput topics are kept. Also delete the application's state.dir, or its results will be wrong.",
      .flags = flags,
      .looking = {"dry-run"},
      .what_stays = "Completed offset resets and topic deletions are not undone; --dry-run shows what is left.",
      .check = check_application_reset,
      .act = reset_application,
      .report =
          [](Invocation& run, const Error& error) {
            run.warn("ERROR: {}\n", run.explained(error));
            return 1;
          },
      .native = {.changes_cluster = without("--dry-run"),
                 .examples = {
                     {"Show what a reset would change",
                      "castellan streams-application-reset --application-id totals --input-topics orders --dry-run"}}}};
}

}  // namespace castellan::cli::admin
