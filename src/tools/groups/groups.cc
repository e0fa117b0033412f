// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-groups.

#include "common/base/upper_case.h"
#include "tools/groups/group_tool.h"

namespace castellan::cli::admin {
namespace {

Result<void> check_groups(Invocation& run) {
  if (!run.has("bootstrap-server")) return run.given.usage("Missing required option(s) [bootstrap-server]");
  if (!run.has("list")) return run.given.usage("Command must include exactly one action: --list.");
  if (run.has("group-type") &&
      !contains({"CLASSIC", "CONSUMER", "SHARE", "STREAMS"}, upper_case(run.value("group-type"))))
    return mistake("--group-type must be a valid group type.");
  for (const FlagName flag : FlagNames{"consumer", "share", "streams"})
    TRY_VOID(run.given.exclude(flag, {"consumer", "group-type", "protocol", "share", "streams"}));
  run.defaults["default.api.timeout.ms"] = "30000";
  return {};
}

bool is_asked_for(const Invocation& run, const GroupListing& group) {
  if (run.has("consumer")) return group.protocol == "consumer" || group.protocol.empty() || group.type == "Consumer";
  if (run.has("share")) return group.type == "Share";
  if (run.has("streams")) return group.type == "Streams";
  return (!run.has("group-type") || upper_case(run.value("group-type")) == upper_case(group.type)) &&
         (!run.has("protocol") || run.value("protocol") == group.protocol);
}

Result<void> print_all_groups(Invocation& run) {
  TRY(auto groups, list_groups(run.admin()));
  groups = hash_order_by(std::move(groups), [](const GroupListing& one) { return java_hash(one.id); });
  std::erase_if(groups, [&](const GroupListing& one) { return !is_asked_for(run, one); });
  size_t width = 20;
  for (const GroupListing& one : groups) width = std::max({width, width_of(one.id), width_of(one.protocol)});
  run.print("{} {} {}\n", padded("GROUP", width), padded("TYPE", width), padded("PROTOCOL", width));
  for (const GroupListing& one : groups) {
    run.print("{} {} {} \n", padded(run.for_output(one.id), width), padded(one.type, width),
              padded(run.for_output(one.protocol), width));
    run.row(json_of(one));
  }
  return {};
}

}  // namespace

AdminTool groups_tool() {
  static constexpr Option flags[] = {
      {.name = "--list", .help = "Lists the id, type and protocol of each group.", .is_action = true},
      {.name = "--group-type", .value = "classic|consumer|share|streams", .help = "Lists only groups of this type."},
      {.name = "--protocol", .value = "name", .help = "Lists only groups with this protocol, such as connect."},
      {.name = "--consumer", .help = "Lists only consumer groups, with the classic or the consumer protocol."},
      {.name = "--share", .help = "Lists only share groups."},
      {.name = "--streams", .help = "Lists only streams groups."},
  };
  return {.program = "kafka-groups",
          .purpose = "Lists the groups of all types.",
          .flags = flags,
          .looking = {every_run},
          .check = check_groups,
          .act = print_all_groups,
          .report = [](Invocation& run, const Error& error) { return report_while_executing("groups", run, error); },
          .native = {.changes_cluster = never,
                     .other_commands = "'castellan consumer-groups' describes, resets and deletes groups. So do "
                                       "share-groups and streams-groups.",
                     .examples = {{"List the groups of all types", "castellan groups list"}}}};
}

}  // namespace castellan::cli::admin
