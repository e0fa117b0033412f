// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-share-groups (KIP-932).

#include <algorithm>
#include <set>

#include "protocol/wire/messages/delete_share_group_offsets_request.h"
#include "protocol/wire/messages/delete_share_group_offsets_response.h"
#include "tools/groups/group_offsets.h"

namespace castellan::cli::admin {
namespace {

constexpr GroupKind share_kind{"share", "Share", "Stable,Dead,Empty"};

Result<void> check_share_groups(Invocation& run) {
  const Parsed& given = run.given;
  if (run.has("delete") && given.count({"group", "all-groups"}) == 0)
    return given.usage("Option [delete] takes the options [group] or [all-groups].");
  if (run.has("reset-offsets") && given.values("group").size() != 1)
    return given.usage("Option [reset-offsets] takes the option: [group]");
  TRY_VOID(check_group_options(run, true));
  if (run.has("delete") && given.count({"topic", "all-topics"}) > 0)
    return given.usage("Option [delete] does not take the options [topic] or [all-topics].");
  if (run.has("delete-offsets") && given.count({"group", "topic"}) < 2)
    return given.usage("Option [delete-offsets] takes the following options: [group], [topic]");
  if (given.count({"list", "describe", "delete", "reset-offsets", "delete-offsets"}) != 1)
    return given.usage(
        "Command must include exactly one action: --list, --describe, --delete, --reset-offsets, --delete-offsets.");
  if (!run.has("reset-offsets")) return {};
  const FlagNames scopes{"topic", "all-topics", "from-file"};
  if (given.count(scopes) == 0)
    return given.usage("Option [reset-offsets] takes one of these options: [all-topics], [from-file], [topic]");
  for (const FlagName scope : scopes) TRY_VOID(given.exclude(scope, scopes));
  const FlagNames targets{"from-file", "to-current", "to-datetime", "to-earliest", "to-latest", "to-offset"};
  if (given.count(targets) == 0)
    return given.usage(
        fmt::format("Option [reset-offsets] takes one of these options: [{}]", fmt::join(targets, "], [")));
  return {};
}

Result<void> print_share_offsets(Invocation& run, const Group& group) {
  TRY(const GroupOffsets offsets, share_offsets(run.admin(), group.id));
  Table table{{"GROUP", 15},
              {"TOPIC", 15},
              {"PARTITION", 10},
              {"LEADER-EPOCH", 13, Column::fixed, run.has("verbose")},
              {"START-OFFSET", 13, Column::fixed},
              {"LAG", 0, Column::fixed}};
  for (const auto& [partition, at] : offsets)
    table.add({group.id, partition.topic, partition.index, at.leader_epoch, at.offset, at.lag});
  if (table.empty()) run.print("\nShare group '{}' has no offset information.\n", run.for_output(group.id));
  else table.print(run);
  return {};
}

void print_share_members(Invocation& run, const Group& group) {
  std::map<std::string, const GroupMember*> members;
  for (const GroupMember& member : group.members) members[member.id] = &member;
  Table table{{"GROUP", 15},
              {"CONSUMER-ID", 15},
              {"HOST", 15},
              {"CLIENT-ID", 15},
              {"#PARTITIONS", 12},
              {"MEMBER-EPOCH", 13, Column::fixed, run.has("verbose")},
              {"ASSIGNMENT", 0, Column::fixed}};
  for (const auto& [id, one] : members)
    table.add({group.id, id, one->host, one->client_id, std::ssize(one->assigned), one->epoch,
               assignment_cell(one->assigned, "")});
  if (!table.empty()) table.print(run);
}

void print_share_state(Invocation& run, const Group& group) {
  const bool verbose = run.has("verbose");
  Table table{{"GROUP", 15},
              {"COORDINATOR (ID)", 25},
              {"STATE", 15},
              {"GROUP-EPOCH", 12, Column::fixed, verbose},
              {"ASSIGNMENT-EPOCH", 17, Column::fixed, verbose},
              {"#MEMBERS", 0, Column::fixed}};
  table.add({group.id, coordinator_cell(group.coordinator), group.state, group.epoch, group.target_epoch,
             std::ssize(group.members)});
  table.print(run);
}

Result<void> describe_share_groups(Invocation& run) {
  TRY(const auto groups, describe_chosen(run, share_kind, describe_share_group));
  for (const Group& group : groups) {
    if (run.given.count({"members", "state"}) == 0) {
      TRY_VOID(print_share_offsets(run, group));
      continue;
    }
    if (group.state == "Empty") run.warn("\nShare group '{}' has no active members.\n", run.for_message(group.id));
    (run.has("members") ? print_share_members : print_share_state)(run, group);
  }
  return {};
}

Result<void> reset_share_group(Invocation& run) {
  const std::string id = run.value("group");
  const auto group = describe_share_group(run.admin(), id);
  if (group ? !group->members.empty() : group.error().code != ErrorCode::GROUP_ID_NOT_FOUND) {
    run.warn("{}\n", group ? fmt::format("Share group '{}' is not empty.", id) : run.explained(group.error()));
    run.exit_code = 1;
    return {};
  }
  TRY(const GroupOffsets current, group ? share_offsets(run.admin(), id) : GroupOffsets());
  const auto partitions = run.has("topic") ? named_partitions(run, run.given.values("topic")) : keys_in(current);
  if (!partitions) return mistake("{}", partitions.error().message);
  TRY(const Reset reset, plan_reset(run, id, *partitions, current));
  if (is_to_be_applied(run, reset)) {
    TRY_VOID(alter_share_offsets(run.admin(), id, reset.offsets));
    if (!group) report_new_group(run, id);
  }
  print_resets(run, std::vector<Reset>(reset.offsets.empty() ? 0 : 1, reset));
  return {};
}

Result<void> delete_share_offsets(Invocation& run) {
  wire::DeleteShareGroupOffsetsRequest request{run.value("group")};
  const Names& topics = run.given.values("topic");
  for (const std::string& topic : std::set<std::string>(topics.begin(), topics.end()))
    request.topics.push_back({topic});
  TRY(const auto response, run.admin().ask<wire::DeleteShareGroupOffsetsResponse>(
                               "deleteShareGroupOffsets", Route::group(request.group_id), request, top_code));
  const auto whole = outcome(response.error_code, response.error_message);
  if (!whole) print_error(run, whole.error().message);
  Table table{{"TOPIC", 15}, {"STATUS", 0, Column::fixed}};
  for (const auto& topic : request.topics) {
    auto done = whole;
    for (const auto& one : response.responses) {
      if (done && one.topic_name == topic.topic_name) done = outcome(one.error_code, one.error_message);
    }
    if (!done) run.note_failure();
    table.add({topic.topic_name, done ? "Successful" : "Error: " + done.error().message});
  }
  table.print(run);
  return {};
}

Result<void> act_on_share_groups(Invocation& run) {
  if (run.has("list")) return print_group_list(run, share_kind);
  if (run.has("describe")) return describe_share_groups(run);
  if (run.has("reset-offsets")) return reset_share_group(run);
  if (run.has("delete-offsets")) return delete_share_offsets(run);
  TRY(const auto groups, groups_of(run, share_kind));
  const auto delete_one = [&](const std::string& id) -> Result<void> {
    const auto found = std::ranges::find(groups, id, &GroupListing::id);
    if (found == groups.end()) return fail(ErrorCode::GROUP_ID_NOT_FOUND, "Group '{}' is not a share group.", id);
    if (found->state != "Empty") return fail(ErrorCode::NON_EMPTY_GROUP, "Share group '{}' is not EMPTY.", id);
    return delete_group(run.admin(), id);
  };
  TRY_VOID(delete_chosen(run, share_kind, delete_one));
  return {};
}

}  // namespace

AdminTool share_groups_tool() {
  static const std::vector<Option> flags = group_flags({
      {.name = "--topic",
       .value = "topic[:0,1,...]",
       .repeated = true,
       .help = "The topic whose offsets are reset or deleted. Only a reset accepts partitions. May be repeated."},
      {.name = "--all-topics", .help = "Resets all topics for which the group has offsets."},
  });
  return {.program = "kafka-share-groups",
          .purpose = "Lists, describes and deletes share groups, and resets their start offsets.",
          .flags = flags,
          .looking = {"list", "describe", "dry-run"},
          .what_stays = groups_stay,
          .check = check_share_groups,
          .act = act_on_share_groups,
          .report =
              [](Invocation& run, const Error& error) {
                report_group_error(run, share_kind, error);
                return 0;
              },
          .native = {.changes_cluster = without("--list --describe --dry-run"),
                     .plain_argument = {"GROUP", "--group", PlainArgument::repeated, without("--list --all-groups")},
                     .examples = {{"Show the start offsets and the lag of a share group",
                                   "castellan share-groups describe workers"}}}};
}

}  // namespace castellan::cli::admin
