// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-consumer-groups. Under the name of Kafka's script, only usage errors end with exit code 1.

#include <re2/re2.h>

#include "common/base/re2_syntax.h"

#include "client/admin/topics.h"
#include "tools/groups/group_offsets.h"
#include "tools/groups/streams_description.h"

namespace castellan::cli::admin {
namespace {

constexpr GroupKind consumer_kind{"consumer", "Consumer,Classic",
                                  "PreparingRebalance,CompletingRebalance,Stable,Dead,Empty,Assigning,Reconciling"};

Result<void> check_consumer_groups(Invocation& run) {
  const Parsed& given = run.given;
  TRY_VOID(check_group_options(run, false));
  if (run.has("delete") && run.has("topic"))
    return given.usage("The consumer does not support topic-specific offset deletion from a consumer group.");
  if (run.has("delete-offsets") && given.count({"group", "topic"}) < 2)
    return given.usage("Option [delete-offsets] takes the following options: [group], [topic]");
  if (given.count({"list", "describe", "delete", "reset-offsets", "delete-offsets", "validate-regex"}) != 1) {
    return given.usage(
        "Command must include exactly one action: --list, --describe, --delete, --reset-offsets, --delete-offsets, "
        "--validate-regex");
  }
  if (run.has("reset-offsets") && given.count({"dry-run", "execute"}) == 0) {
    if (run.is_native()) {
      run.warn("This is a dry run. Add --execute to reset the offsets.\n");
      return {};
    }
    run.warn(
        "WARN: No action will be performed as the --execute option is missing. In version 5.0, this command will "
        "require either --dry-run or --execute to be specified. You should add the --dry-run option explicitly if you "
        "are scripting this command and want to keep the current default behavior without prompting.\n");
  }
  return {};
}

// Returns the log end offsets of the partitions that have a leader.
Result<Offsets> log_ends(Admin& admin, Partitions partitions) {
  TRY(const Topics topics, some_topics(admin, topics_of(partitions)));
  std::erase_if(partitions, [&](const Partition& one) { return !topics.find(one) || topics.find(one)->leader < 0; });
  return offsets_at(admin, partitions, time_latest);
}

// Members with the most partitions first; last what nobody has.
Result<void> print_consumer_offsets(Invocation& run, const Group& group) {
  TRY(GroupOffsets committed, committed_offsets(run.admin(), group.id));
  GroupMember nobody;
  for (const auto& [partition, offset] : committed) nobody.assigned.insert(partition);
  std::multimap<size_t, const GroupMember*, std::greater<>> members{{0, &nobody}};
  for (const GroupMember& member : group.members) {
    members.emplace(member.assigned.size(), &member);
    for (const Partition& partition : member.assigned) {
      nobody.assigned.erase(partition);
      committed[partition];
    }
  }
  TRY(const Offsets ends, log_ends(run.admin(), keys_in(committed)));
  Table table{{"GROUP", 15},
              {"TOPIC", 15},
              {"PARTITION", 10},
              {"LEADER-EPOCH", 15, Column::fixed, run.has("verbose")},
              {"CURRENT-OFFSET", 15, Column::fixed},
              {"LOG-END-OFFSET", 15, Column::fixed},
              {"LAG", 15, Column::fixed},
              {"CONSUMER-ID", 15},
              {"HOST", 15},
              {"CLIENT-ID", 0, Column::fixed}};
  for (const auto& [count, member] : members) {
    for (const Partition& partition : member->assigned) {
      const GroupOffset& at = committed[partition];
      const auto end = ends.contains(partition) ? std::optional(ends.at(partition)) : std::nullopt;
      table.add({group.id, partition.topic, partition.index, at.leader_epoch, at.offset, end,
                 at.offset && end ? std::optional(*end - *at.offset) : std::nullopt, Cell::or_dash(member->id),
                 Cell::or_dash(member->host), member == &nobody ? Cell::or_dash("") : member->client_id});
    }
  }
  if (!table.empty()) table.print(run);
  return {};
}

void print_consumer_members(Invocation& run, const Group& group) {
  const bool verbose = run.has("verbose");
  bool instances = false, classic = false, upgraded = false;
  for (const GroupMember& member : group.members) {
    instances |= member.instance_id.has_value();
    if (member.upgraded) (*member.upgraded ? upgraded : classic) = true;
  }
  Table table{{"GROUP", 15},
              {"CONSUMER-ID", 15},
              {"GROUP-INSTANCE-ID", 17, Column::grows, instances},
              {"HOST", 15},
              {"CLIENT-ID", 15},
              {"#PARTITIONS", 15},
              {"CURRENT-EPOCH", 15, Column::fixed, verbose},
              {"CURRENT-ASSIGNMENT", 20, Column::grows, verbose},
              {"TARGET-EPOCH", 15, Column::fixed, verbose},
              {"TARGET-ASSIGNMENT", 20, Column::grows, verbose},
              {"UPGRADED", 0, Column::fixed, verbose && classic && upgraded}};
  for (const GroupMember& one : group.members) {
    table.add({group.id, one.id, Cell(one.instance_id.value_or(""), one.instance_id), one.host, one.client_id,
               std::ssize(one.assigned), one.epoch, assignment_cell(one.assigned, "-"), group.target_epoch,
               assignment_cell(one.target, "-"),
               one.upgraded ? Cell(Json(*one.upgraded).text(), *one.upgraded) : Cell::or_dash("")});
  }
  table.print(run, {.behind_line = verbose ? "" : " "});
}

void print_consumer_state(Invocation& run, const Group& group) {
  const bool verbose = run.has("verbose");
  Table table{{"GROUP", 15},
              {"COORDINATOR (ID)", 25},
              {"ASSIGNMENT-STRATEGY", 20, Column::fixed},
              {"STATE", 20},
              {"GROUP-EPOCH", 15, Column::fixed, verbose},
              {"TARGET-ASSIGNMENT-EPOCH", 25, Column::fixed, verbose},
              {"#MEMBERS", 0, Column::fixed}};
  table.add({group.id, coordinator_cell(group.coordinator), Cell::or_dash(group.assignor), group.state, group.epoch,
             group.target_epoch, std::ssize(group.members)});
  table.print(run);
}

Result<void> describe_consumer_groups(Invocation& run) {
  TRY(const auto groups, describe_chosen(run, consumer_kind, describe_consumer_group));
  for (const Group& group : groups) {
    if (group.state == "Dead") {
      print_error(run, fmt::format("Consumer group '{}' does not exist.", group.id));
      continue;
    }
    if (group.state == "Empty") run.warn("\nConsumer group '{}' has no active members.\n", run.for_message(group.id));
    else if (group.state != "Stable")
      run.warn("\nWarning: Consumer group '{}' is rebalancing.\n", run.for_message(group.id));
    if (run.has("members")) print_consumer_members(run, group);
    if (run.has("state")) print_consumer_state(run, group);
    if (run.given.count({"members", "state"}) == 0) TRY_VOID(print_consumer_offsets(run, group));
  }
  return {};
}

// Says so, if the group is a streams group. The coordinator would accept its offsets.
Result<bool> refuse_streams_group(Invocation& run, const std::string& id) {
  const auto group = describe_streams_group(run, id);
  if (group) {
    print_error(run,
                fmt::format("Group '{}' is a streams group. Use kafka-streams-groups.sh to reset its offsets.", id));
    return true;
  }
  const ErrorCode code = group.error().code;
  if (code == ErrorCode::GROUP_ID_NOT_FOUND || code == ErrorCode::UNSUPPORTED_VERSION) return false;
  return unexpected(group.error());
}

Result<Reset> reset_consumer_group(Invocation& run, const std::string& id) {
  const auto group = describe_consumer_group(run.admin(), id);
  if (!group && group.error().code != ErrorCode::GROUP_ID_NOT_FOUND) return unexpected(group.error());
  TRY(const bool is_refused, group ? refuse_active(run, id, group->state) : refuse_streams_group(run, id));
  if (is_refused) return Reset{id};
  if (run.given.count({"all-topics", "topic", "from-file"}) == 0)
    return run.usage("One of the reset scopes should be defined: --all-topics, --topic.");
  TRY(const GroupOffsets current, committed_offsets(run.admin(), id));
  const auto partitions = run.has("all-topics") ? keys_in(current) : named_partitions(run, run.given.values("topic"));
  if (!partitions) return mistake("{}", partitions.error().message);
  TRY(Reset reset, plan_reset(run, id, *partitions, current));
  if (!is_to_be_applied(run, reset)) return reset;
  TRY_VOID(commit_offsets(run.admin(), id, reset.offsets));
  if (!group || group->state == "Dead") report_new_group(run, id);
  return reset;
}

void validate_regex(Invocation& run) {
  const RE2 pattern(in_re2_syntax(run.value("validate-regex")), RE2::Quiet);
  std::string why = pattern.error().substr(0, pattern.error().find(':'));
  // RE2/J has other words for these.
  if (why.starts_with("missing ")) why.replace(0, 7, "missing closing");
  if (pattern.error_code() == RE2::ErrorRepeatArgument) why = "missing argument to repetition operator";
  if (pattern.error_code() == RE2::ErrorBadPerlOp) why = "invalid or unsupported Perl syntax";
  run.print("The regular expression `{}` is {}.\n", run.value("validate-regex"),
            pattern.ok() ? "valid" : "invalid: " + why);
  if (!pattern.ok()) run.note_failure();
}

Result<void> act_on_consumer_groups(Invocation& run) {
  if (run.has("list")) return print_group_list(run, consumer_kind);
  if (run.has("describe")) return describe_consumer_groups(run);
  if (run.has("delete-offsets")) return delete_group_offsets(run, run.value("group"), run.given.values("topic"));
  if (run.has("delete"))
    TRY_VOID(delete_chosen(run, consumer_kind, [&](const std::string& id) { return delete_group(run.admin(), id); }));
  if (run.has("validate-regex")) validate_regex(run);
  if (!run.has("reset-offsets")) return {};
  TRY(const Names ids, chosen_groups(run, consumer_kind));
  std::vector<Reset> resets;
  for (const std::string& id : hash_order(ids)) {
    run.progress.show(fmt::format("Group {} of {}", resets.size() + 1, ids.size()));
    TRY(resets.emplace_back(), reset_consumer_group(run, id));
  }
  print_resets(run, resets);
  return {};
}

}  // namespace

AdminTool consumer_groups_tool() {
  static const std::vector<Option> flags = group_flags({
      shift_by_flag,
      by_duration_flag,
      {.name = "--topic",
       .value = "topic[:0,1,...]",
       .repeated = true,
       .help = "The topic whose offsets are reset or deleted. May be repeated."},
      {.name = "--all-topics", .help = "Resets all topics for which the group has offsets."},
      {.name = "--type",
       .value = "classic|consumer",
       .value_optional = true,
       .help = "With --list, shows each group's type, or lists only the groups of the given type."},
      {.name = "--validate-regex",
       .value = "pattern",
       .help = "Checks whether a regular expression is valid in a subscription."},
  });
  return {.program = "kafka-consumer-groups",
          .purpose = "Lists, describes and deletes consumer groups, shows their lag, and resets their offsets.",
          .flags = flags,
          .looking = {"list", "describe", "dry-run"},
          .what_stays = groups_stay,
          .check = check_consumer_groups,
          .act = act_on_consumer_groups,
          .report =
              [](Invocation& run, const Error& error) {
                report_group_error(run, consumer_kind, error);
                return 0;
              },
          .native = {.changes_cluster = without("--list --describe --dry-run --validate-regex"),
                     .takes_address = without("--validate-regex"),
                     .plain_argument = {"GROUP", "--group", PlainArgument::repeated, without("--list --all-groups")},
                     .examples = {
                         {"List the consumer groups", "castellan consumer-groups list"},
                         {"Show the lag of a group", "castellan consumer-groups describe billing"},
                         {"Make a stopped group read a topic again",
                          "castellan consumer-groups reset-offsets billing --topic orders --to-earliest --execute"}}}};
}

}  // namespace castellan::cli::admin
