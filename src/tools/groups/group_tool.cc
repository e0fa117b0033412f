// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/groups/group_tool.h"

#include <algorithm>

#include <re2/re2.h>

#include "common/base/trimmed.h"
#include "common/base/upper_case.h"

namespace castellan::cli::admin {
namespace {

// The words of a list as the protocol spells them.
Result<Names> spelled(Invocation& run, FlagName flag, std::string_view valid_words) {
  const Names valid = split(valid_words, ',');
  Names words;
  for (const std::string& word : run.list(flag)) {
    const auto found = std::ranges::find(valid, upper_case(trimmed(word)), upper_case);
    if (found == valid.end())
      return run.usage(fmt::format("Invalid {} list '{}'. Valid {}s are: {}",
                                   flag == "type" ? "types" : std::string_view(flag), run.value(flag), flag,
                                   joined(valid, ", ")));
    words.push_back(*found);
  }
  return words;
}

Result<void> check_views(const Invocation& run) {
  for (const FlagName flag : FlagNames{"members", "offsets", "verbose", "topology", "state", "type"}) {
    if (!run.has(flag) || (flag != "type" && run.has("describe")) ||
        ((flag == "state" || flag == "type") && run.has("list")))
      continue;
    return run.given.usage(fmt::format("Option(s) [{}] are unavailable given other options on the command line", flag));
  }
  if (run.given.count({"members", "offsets", "state", "topology"}) > 1)
    return run.given.usage("Option [describe] takes at most one of these options: [members], [offsets], [state]");
  if (run.has("describe") && !run.value("state").empty())
    return run.given.usage("Option [describe] does not take a value for [state]");
  return {};
}

}  // namespace

std::vector<Option> group_flags(std::initializer_list<Option> own) {
  static constexpr Option common[] = {
      {.name = "--list", .help = "Lists the ids of the groups.", .is_action = true},
      {.name = "--describe",
       .help = "Shows the offsets and lag of groups. --members and --state select other details.",
       .is_action = true},
      {.name = "--delete", .help = "Deletes groups that have no members, with their offsets.", .is_action = true},
      {.name = "--delete-offsets", .help = "Deletes the offsets of one group for the given topics.", .is_action = true},
      {.name = "--reset-offsets", .help = "Resets the offsets of groups that have no members.", .is_action = true},
      {.name = "--group", .value = "id", .repeated = true, .help = "The id of the group. May be repeated."},
      {.name = "--all-groups", .help = "Selects all groups, instead of --group."},
      {.name = "--offsets", .help = "With --describe, shows each partition. This is the default."},
      {.name = "--members", .help = "With --describe, shows each member."},
      {.name = "--state",
       .value = "state,...",
       .value_optional = true,
       .no_value_with = "--describe",
       .help = "With --describe, shows the state of the group. With --list, shows each group's state, or lists only "
               "the groups in the given states."},
      {.name = "--verbose", .help = "With --describe, also shows epochs and assignments."},
      {.name = "--timeout", .value = "milliseconds", .help = "The timeout of each request. Default: 30000."},
      {.name = "--dry-run", .help = "Shows the offsets that a reset would set, and changes nothing."},
      {.name = "--execute", .help = "Applies the reset."},
      {.name = "--export", .help = "Prints the new offsets as CSV, for --from-file."},
      {.name = "--to-earliest", .help = "Resets to the earliest offset of each partition."},
      {.name = "--to-latest", .help = "Resets to the latest offset of each partition."},
      {.name = "--to-current", .help = "Resets to the current offsets. Use it with --export to save them."},
      {.name = "--to-offset", .value = "offset", .help = "Resets to this offset, or to the nearest valid offset."},
      {.name = "--to-datetime",
       .value = "YYYY-MM-DDThh:mm:ss.sss",
       .help = "Resets to the first record at or after this time. The time is UTC unless a zone follows."},
      {.name = "--from-file",
       .value = "file",
       .help = "Resets to the offsets in a CSV file with lines of TOPIC,PARTITION,OFFSET. For several groups, each "
               "line starts with GROUP."},
  };
  std::vector<Option> flags(std::begin(common), std::end(common));
  flags.insert(flags.end(), own);
  return flags;
}

Result<void> check_group_options(Invocation& run, bool needs_mode) {
  const Parsed& given = run.given;
  if (!run.has("validate-regex")) TRY_VOID(given.require({"bootstrap-server"}));
  TRY_VOID(check_views(run));
  for (const FlagName action : FlagNames{"describe", "delete", "reset-offsets"}) {
    if (run.has(action) && given.count({"group", "all-groups"}) == 0)
      return given.usage(fmt::format("Option [{}] takes one of these options: [all-groups], [group]", action));
  }
  if (run.has("reset-offsets")) {
    const size_t modes = given.count({"dry-run", "execute"});
    if (modes == 2) return given.usage("Option [reset-offsets] only accepts one of [execute] and [dry-run]");
    if (modes == 0 && needs_mode) return given.usage("Option [reset-offsets] takes the option: [execute] or [dry-run]");
    const FlagNames targets{"to-offset", "to-datetime", "by-duration", "to-earliest",
                            "to-latest", "to-current",  "shift-by",    "from-file"};
    for (const FlagName target : targets) TRY_VOID(given.exclude(target, targets));
  }
  if (run.has("delete-offsets") && given.values("group").size() > 1)
    return given.usage("Option [delete-offsets] supports only one [group] at a time");
  TRY_VOID(given.exclude("group", {"all-groups", "list"}));
  for (const FlagName flag : FlagNames{"topic", "input-topic"}) TRY_VOID(given.exclude(flag, {"list", "describe"}));
  if (run.has("dry-run") && given.count({"delete", "delete-offsets"}) > 0)
    return given.usage("Only Option [reset-offsets] accepts [execute] or [dry-run]");
  TRY(const int32_t timeout, given.number("timeout", 30'000));
  (run.has("timeout") ? run.overrides : run.defaults)["default.api.timeout.ms"] = std::to_string(timeout);
  return {};
}

void print_error(Invocation& run, std::string_view text) {
  if (!run.json() && !run.is_native()) return run.print("\nError: {}\n", text);
  run.warn("Error: {}\n", run.for_message(text));
  run.exit_code = 1;
}

void report_group_error(Invocation& run, const GroupKind& kind, const Error& error) {
  print_error(run, fmt::format("Executing {} group command failed due to {}", kind.noun, run.text_of(error)));
  run.warn("{}\n", run.explained(error));
}

Result<std::vector<GroupListing>> groups_of(Invocation& run, const GroupKind& kind) {
  TRY(const Names types, spelled(run, "type", kind.types));
  TRY(const Names states, spelled(run, "state", kind.states));
  TRY(auto groups, list_groups(run.admin(), states, types.empty() ? split(kind.types, ',') : types));
  if (kind.noun == "consumer")
    std::erase_if(groups, [](const GroupListing& one) { return !one.protocol.empty() && one.protocol != "consumer"; });
  return hash_order_by(std::move(groups), [](const GroupListing& one) { return java_hash(one.id); });
}

Json json_of(const GroupListing& group) {
  return Json::object()
      .set("group", group.id)
      .set("type", group.type)
      .set("protocol", group.protocol)
      .set("state", group.state);
}

Result<void> print_group_list(Invocation& run, const GroupKind& kind) {
  TRY(const auto groups, groups_of(run, kind));
  const bool columns = run.given.count({"state", "type"}) > 0 && !run.json(), wide = kind.noun == "consumer";
  size_t width = 15;
  for (const GroupListing& group : groups) {
    width = std::max(width, width_of(group.id));
    if (!columns) run.print("{}\n", run.for_output(group.id));
    run.row(json_of(group));
  }
  if (!columns) return {};
  Table table{{"GROUP", wide ? width + 10 : width},
              {"TYPE", 20, Column::fixed, run.has("type")},
              {"STATE", wide ? 20U : 0U, Column::fixed, run.has("state")}};
  for (const GroupListing& group : groups)
    table.add({group.id, group.type.empty() ? "Unknown" : group.type, group.state});
  table.print(run, {.before = ""});
  return {};
}

Result<Names> chosen_groups(Invocation& run, const GroupKind& kind) {
  if (!run.has("all-groups")) return run.given.values("group");
  TRY(const auto groups, groups_of(run, kind));
  Names ids;
  for (const GroupListing& group : groups) ids.push_back(group.id);
  return ids;
}

Result<std::vector<Group>> describe_chosen(Invocation& run, const GroupKind& kind,
                                           Result<Group> (*describe)(Admin&, const std::string&)) {
  TRY(const Names ids, chosen_groups(run, kind));
  std::vector<Group> groups;
  for (const std::string& id : std::set<std::string>(ids.begin(), ids.end())) {
    run.progress.show(fmt::format("Group {} of {}", groups.size() + 1, ids.size()));
    auto group = describe(run.admin(), id);
    if (!group && run.has("all-groups") && group.error().code == ErrorCode::GROUP_ID_NOT_FOUND) continue;  // just gone
    TRY(groups.emplace_back(), std::move(group));
  }
  return groups;
}

Result<Names> delete_chosen(Invocation& run, const GroupKind& kind,
                            const std::function<Result<void>(const std::string&)>& delete_one) {
  TRY(const Names ids, chosen_groups(run, kind));
  Names gone, failed;
  std::map<std::string, std::string> reasons;
  Result<void> done;
  for (const std::string& id : hash_order(ids)) {
    run.progress.show("Deleting " + id);
    if (done || done.error().code != ErrorCode::REQUEST_TIMED_OUT) done = delete_one(id);  // the time is for all
    if (done) gone.push_back(id);
    else reasons[failed.emplace_back(id)] = run.explained(done.error());
  }
  const bool streams = kind.noun == "streams";
  const std::string listed =
      gone.empty() && !streams ? "" : run.for_output("'" + joined(hash_order(gone), "', '") + "'");
  if (failed.empty()) {
    run.print("Deletion of requested {} groups ({}) was successful.\n", kind.noun, listed);
    return gone;
  }
  run.note_failure();
  run.print("\nError: Deletion of some {} groups failed:\n", kind.noun);
  for (const std::string& id : hash_order(failed, kind.noun == "share" ? capacity_of_copy(failed.size()) : 16)) {
    run.print("* Group '{}' could not be deleted due to: {}\n", run.for_output(id), run.for_output(reasons[id]));
  }
  if (!gone.empty())
    run.print("\nThese {} groups were deleted successfully: {}{}\n", kind.noun, listed, streams ? "." : "");
  return gone;
}

Cell assignment_cell(const std::set<Partition>& partitions, std::string_view if_none) {
  std::map<std::string, Ids> topics;  // with the colon, which counts for the order
  Json json = Json::array();
  for (const Partition& partition : partitions) {
    topics[partition.topic + ":"].push_back(partition.index);
    json.add(json_of(partition));
  }
  Names texts;
  for (const auto& [topic, indexes] : topics) texts.push_back(topic + joined(indexes));
  return {texts.empty() ? std::string(if_none) : joined(texts, ";"), json};
}

Cell coordinator_cell(const Node& node, std::string_view gap) {
  return {fmt::format("{}:{}{}({})", node.address.host, node.address.port, gap, node.id),
          Json::object().set("id", node.id).set("host", node.address.host).set("port", node.address.port)};
}

bool is_streams_internal(const std::string& topic, const std::string& application) {
  static const RE2 form(R"(.*-(changelog|repartition|subscription-(registration|response)-topic|)"
                        R"(KTABLE-FK-JOIN-SUBSCRIPTION-(REGISTRATION|RESPONSE)-\d+-topic))");
  return topic.starts_with(application + "-") && RE2::FullMatch(topic, form);
}

}  // namespace castellan::cli::admin
