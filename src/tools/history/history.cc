// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan history`: the changes in the metadata log (doc/reference/tools/history.md).

#include <fmt/ranges.h>

#include "common/base/control_characters.h"
#include "common/config/log_word.h"
#include "common/config/values.h"
#include "metadata/history/folder_history.h"
#include "metadata/quorum/metadata_directory.h"
#include "tools/admin_connection.h"
#include "tools/exceptions.h"
#include "tools/json.h"
#include "tools/quorum/quorum_state.h"
#include "tools/shell/cluster_source.h"
#include "tools/terminal.h"
#include "tools/tools.h"
#include "tools/usage/point_in_time.h"

namespace castellan::cli {

namespace {

Result<history::Filter> read_history_filter(const Parsed& parsed, WallTime now) {
  const std::vector<std::string>& words = parsed.positionals;
  if (words.size() > 2) return mistake("give one type and one name, such as: topic orders");
  history::Filter filter{.principal = parsed.find("principal")};
  if (!words.empty()) {
    TRY(filter.resource_type, history::parse_resource_type(words[0]));
  }
  if (words.size() == 2) filter.resource = words[1];
  if (parsed.has("partition")) filter.partition = static_cast<int32_t>(parsed.integer("partition", 0));
  if (filter.partition && (filter.resource_type != history::ResourceType::topic || !filter.resource))
    return mistake("--partition needs a topic, such as: topic orders");
  if (filter.principal && !filter.principal->contains(':')) filter.principal = "User:" + *filter.principal;
  for (const std::string& list : parsed.values("kind")) {
    for (const std::string& name : config::split_list(list)) {
      TRY(const history::Kind kind, history::parse_kind(name));
      filter.kinds.insert(kind);
    }
  }
  for (const auto& [flag, time] : {std::pair(FlagName("since"), &filter.since), {FlagName("until"), &filter.until}}) {
    if (!parsed.has(flag)) continue;
    const auto found = usage::parse_point_in_time(parsed.value(flag), now.milliseconds);
    if (!found) return mistake("argument --{}: {}", flag, found.error().message);
    *time = WallTime{*found};
  }
  return filter;
}

Json change_json(const history::Change& change) {
  const auto or_null = [](const std::string& text) { return text.empty() ? Json() : Json(text); };
  const wire::Author author = change.author.value_or(wire::Author{});
  Json json = Json::object();
  json.set("time", history::time_text(change.time)).set("timestamp", change.time.milliseconds);
  json.set("offset", change.offset.value).set("principal", or_null(author.principal));
  json.set("address", or_null(author.address)).set("clientId", or_null(author.client_id));
  json.set("kind", change.kind_name()).set("resourceType", change.resource_type_name());
  json.set("resource", change.resource).set("partition", change.partition < 0 ? Json() : Json(change.partition));
  json.set("property", or_null(change.property)).set("old", change.before).set("new", change.after);
  return json.set("settings", or_null(change.settings)).set("reason", or_null(change.reason));
}

class HistoryPrinter {
 public:
  HistoryPrinter(const Parsed& parsed, history::Filter filter, Environment& environment)
      : parsed_(parsed),
        environment_(environment),
        finder_(std::move(filter), [this](const history::Change& change) { print(change); }) {}

  Result<void> run() {
    TRY_VOID(parsed_.exclude("follow", {"directory"}));
    const auto read = parsed_.has("directory") ? read_directory() : read_cluster();
    finder_.flush();
    TRY_VOID(read);
    say_reach();
    if (!has_changes_) environment_.err << "No change matches.\n";
    return {};
  }

 private:
  Result<void> read_directory() {
    std::string folder = parsed_.value("directory");
    if (const std::string inner = io::join(folder, quorum::metadata_folder_name); environment_.files.exists(inner))
      folder = inner;
    const auto is_cancelled = [this] { return !environment_.out; };
    TRY_VOID(history::read_folder_history(environment_.files, folder, Offset{INT64_MAX}, finder_, is_cancelled));
    return {};
  }

  Result<void> read_cluster() {
    TRY(const AdminConnection given, read_connection(parsed_, "castellan-history", environment_.files));
    TRY(auto options, options_for_controllers(given));
    ClusterSource source(make_quorum_reader(std::move(options), [] { return false; }), environment_.err);
    if (const auto start = source.rewind(); !start) {
      return mistake(
          "{}\nThe history comes from the controllers, whose listener can differ from the brokers'. Give its address "
          "with --bootstrap-controller, and its login with --command-config. For a listener without security, that is "
          "--command-config /dev/null. On a node's machine, --directory reads its files instead.",
          start.error().message);
    }
    return source.read_changes(finder_, parsed_.has("follow"), [this] {
      say_reach();
      return environment_.out.flush() && output_is_wanted();
    });
  }

  void say_reach() {
    const auto first = finder_.first_time();
    if (!first || std::exchange(has_said_reach_, true)) return;
    const bool is_too_short = parsed_.has("since") && *first > finder_.filter().since;
    environment_.err << fmt::format("The metadata log reaches back {}to {}.\n", is_too_short ? "only " : "",
                                    history::time_text(*first));
  }

  void print(const history::Change& change) {
    say_reach();
    const bool is_first = !std::exchange(has_changes_, true);
    if (parsed_.has("json")) {
      environment_.out << change_json(change).text() << '\n';
      return;
    }
    constexpr auto layout = "{:<24}  {:>8}  {:<20}  {}\n";
    if (is_first) environment_.out << fmt::format(layout, "TIME", "OFFSET", "PRINCIPAL", "CHANGE");
    const std::string principal = change.author ? config::log_word(change.author->principal) : "-";
    environment_.out << fmt::format(layout, history::time_text(change.time), change.offset.value,
                                    escape_control_characters(principal), change.text());
  }

  const Parsed& parsed_;
  Environment& environment_;
  history::ChangeFinder finder_;
  bool has_said_reach_ = false;
  bool has_changes_ = false;
};

}  // namespace

ToolSpec history_spec() {
  const std::vector<Option> options{
      {.name = "--kind",
       .value = "KIND,...",
       .repeated = true,
       .help = "Shows only these kinds: topic, setting, acl, quota, user, broker, leader, replicas, isr, voter or "
               "feature. Default: all but isr."},
      {.name = "--partition",
       .value = "INDEX",
       .type = Option::Type::int32,
       .help = "Leaves out the other partitions of the topic."},
      {.name = "--principal", .value = "PRINCIPAL", .help = "Shows only the changes of this user, such as User:alice."},
      {.name = "--since",
       .value = "TIME",
       .help = "Begins at an age such as 1d, or at a time such as 2026-01-31T12:00. A time without a zone is UTC."},
      {.name = "--until", .value = "TIME", .exclusive_group = 2, .help = "Ends at such a time."},
      {.name = "--follow",
       .short_name = "-f",
       .exclusive_group = 2,
       .help = "Then prints each new change, until Ctrl-C or until the quorum has no leader."},
      {.name = "--json", .help = "Prints one JSON object for each change, also with the client's address and id."},
      {.name = "--directory",
       .value = "DIR",
       .exclusive_group = 1,
       .help = "Reads a node's metadata.log.dir instead of the controllers. Its last changes may be uncommitted."}};
  return {.program = "castellan history",
          .purpose =
              "Shows who has changed what in the cluster, with the time and with the old and the new value. It "
              "reads the metadata log from the controllers, and needs ClusterAction on the cluster.",
          .commands = {{.options = with_connection(options),
                        .positional = "[TYPE [NAME]]",
                        .positional_help = "Shows only one type of resource, or one resource. The types are topic, "
                                           "group, broker, controller, user, client, ip, cluster and other.",
                        .words = Command::Words::optional}},
          .native = {
              .changes_cluster = never,
              .takes_address = without("--directory"),
              .examples = {{"Show the changes of a topic in the last day", "castellan history topic orders --since 1d"},
                           {"Show who has created and deleted topics, and the settings of deleted ones",
                            "castellan history --kind topic"},
                           {"Show why a partition has changed its leader",
                            "castellan history topic orders --partition 0 --kind leader"}}}};
}

int run_history(Parsed& parsed, Environment& environment) {
  on_interrupt_say("Nothing was changed.");
  const auto filter = read_history_filter(parsed, environment.clock.wall());
  if (!filter) return end_with_exception(parsed.usage(filter.error().message), environment);
  return end_with_exception(HistoryPrinter(parsed, *filter, environment).run(), environment);
}

}  // namespace castellan::cli
