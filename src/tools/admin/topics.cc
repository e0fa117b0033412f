// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-topics.

#include "common/base/trimmed.h"
#include "common/base/words.h"
#include "common/config/table.h"
#include "protocol/wire/messages/create_topics_request.h"
#include "protocol/wire/messages/create_topics_response.h"
#include "tools/admin/topic_changes.h"
#include "tools/admin/topic_description.h"
#include "tools/admin/topic_selection.h"
#include "tools/usage/settings.h"

namespace castellan::cli::admin {
namespace {

Result<void> check_topics(Invocation& run) {
  const Parsed& given = run.given;
  if (given.count({"create", "list", "alter", "describe", "delete", "empty"}) != 1)
    return given.usage("Command must include exactly one action: --list, --describe, --create, --alter or --delete");
  if (run.has("delete-config"))
    run.warn(
        "delete-config option is no longer supported and deprecated since version 4.0. The config will be fully "
        "removed in future releases.\n");
  if (!run.has("bootstrap-server")) return mistake("--bootstrap-server must be specified");
  if (run.has("describe") && run.has("if-exists")) {
    const size_t named = given.count({"topic", "name", "topic-id"});
    if (named == 0) return given.usage("--topic or --topic-id is required to describe a topic");
    if (named == 2)
      run.print(
          "Only topic id will be used when both --topic and --topic-id are specified and topicId is not "
          "Uuid.ZERO_UUID\n");
  }
  if (given.count({"list", "describe", "name"}) == 0) TRY_VOID(given.require({"topic"}));
  TRY_VOID(given.exclude("name", {"topic", "topic-id", "list"}));
  if (run.has("alter") && run.has("config")) {
    if (run.is_native())
      return given.usage(
          "alter only adds partitions. To change a setting: castellan configs alter TOPIC --add-config KEY=VALUE");
    return given.usage(
        "Option combination \"[[bootstrap-server], [config]]\" can't be used with option \"[alter]\" (To alter topic "
        "configurations, the kafka-configs tool can be used.)");
  }
  if (run.has("alter") && run.has("replication-factor") && run.is_native())
    return given.usage(
        "alter only adds partitions. To change the replicas: castellan balance replication-factor "
        "--topics TOPIC --to COUNT");
  if (run.has("alter")) TRY_VOID(given.require({"partitions"}));
  for (const FlagName flag :
       FlagNames{"config", "partitions", "replication-factor", "replica-assignment", "if-not-exists"})
    TRY_VOID(given.exclude(flag, {"describe", "list", "delete", "empty"}));
  for (const FlagName flag : FlagNames{"replication-factor", "if-not-exists"}) TRY_VOID(given.exclude(flag, {"alter"}));
  if (run.has("create")) TRY_VOID(given.exclude("replica-assignment", {"partitions", "replication-factor"}));
  for (const FlagName flag : FlagNames{"under-replicated-partitions", "under-min-isr-partitions",
                                       "at-min-isr-partitions", "unavailable-partitions", "topics-with-overrides"}) {
    TRY_VOID(given.exclude(flag, {"create", "alter", "list", "delete", "empty", "topics-with-overrides"}));
  }
  TRY_VOID(given.exclude("if-exists", {"create", "list"}));
  return given.exclude("exclude-internal", {"create", "alter", "delete", "empty"});
}

// "1:2,2:3"
Result<std::vector<Ids>> replica_assignment(const std::string& text) {
  std::vector<Ids> partitions;
  if (text.empty()) return partitions;
  for (const std::string& one : split(text, ',')) {
    Ids& replicas = partitions.emplace_back();
    for (const std::string& id : split(one, ':')) {
      TRY(replicas.emplace_back(), integer(trimmed(id)));
    }
    if (const Ids twice = duplicates(replicas); !twice.empty())
      return mistake("Partition replica lists may not contain duplicate entries: {}", joined(twice));
    if (replicas.size() != partitions.front().size())
      return mistake("Partition {} has different replication factor: [{}]", partitions.size() - 1,
                     joined(replicas, ", "));
  }
  return partitions;
}

Result<config::ConfigMap> new_topic_settings(const Invocation& run) {
  const Names& given = run.given.values("config");
  config::ConfigMap settings;
  for (const std::string& text : given) {
    const auto parts = words::split(text, '=');
    if (parts.size() != 2)
      return mistake(
          "requirement failed: Invalid topic config: all configs to be added must be in the format \"key=val\".");
    settings[std::string(trimmed(parts[0]))] = trimmed(parts[1]);
  }
  if (run.is_native()) TRY_VOID(usage::resolve_units(settings));
  for (const auto& [name, value] : settings) {
    const config::Key* key = config::find_key(config::Scope::topic, name);
    if (!key) {
      const std::string suggestion = run.is_native() ? usage::suggest_key(config::Scope::topic, name) : "";
      return fail(ErrorCode::INVALID_CONFIG, "Unknown topic config name: {}{}{}", name, suggestion.empty() ? "" : ".",
                  suggestion);
    }
    if (const auto good = config::parse_value(*key, value); !good) return mistake("{}", good.error().message);
  }
  return settings;
}

Result<void> create_topic(Invocation& run, const std::string& name) {
  TRY(const int32_t partitions, run.given.number("partitions", -1));
  TRY(const int32_t factor, run.given.number("replication-factor", -1));
  TRY(const auto assignment, replica_assignment(run.value("replica-assignment")));
  TRY(const auto settings, new_topic_settings(run));
  if (name.contains('.') || name.contains('_')) {
    run.print(
        "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could collide. To "
        "avoid issues it is best to use either, but not both.\n");
  }
  if (run.has("replication-factor") && (factor < 1 || factor > INT16_MAX))
    return mistake("The replication factor must be between 1 and 32767 inclusive");
  if (run.has("partitions") && partitions < 1) return mistake("The partitions must be greater than 0");
  if (name.empty())
    return fail(ErrorCode::INVALID_TOPIC_EXCEPTION, "The given topic name '' cannot be represented in a request.");

  wire::CreateTopicsRequest request{.timeout_ms = run.admin().timeout_ms()};
  request.topics.push_back({name, partitions, static_cast<int16_t>(factor)});
  auto& topic = request.topics.front();
  for (const Ids& replicas : assignment)
    topic.assignments.push_back({static_cast<int32_t>(topic.assignments.size()), replicas});
  for (const auto& [key, value] : settings) topic.configs.push_back({key, value});
  TRY(const auto response,
      run.admin().ask<wire::CreateTopicsResponse>("createTopics", Route::broker(), request,
                                                  [](const auto& response) { return first_code(response.topics); }));
  auto made = first_outcome(response.topics);
  if (made) run.print("Created topic {}.\n", name);
  else if (made.error().code != ErrorCode::TOPIC_ALREADY_EXISTS || !run.has("if-not-exists")) return made;
  until_topics_known(run.admin(), {name}, [](const Topic& shown) { return !shown.partitions.empty(); });
  return {};
}

Result<void> act_on_topics(Invocation& run) {
  if (run.has("create")) {
    for (const std::string& name : run.given.values(run.has("name") ? FlagName("name") : FlagName("topic")))
      TRY_VOID(create_topic(run, name));
    return {};
  }
  const auto id = run.has("describe") && run.has("topic-id") ? Uuid::parse(run.value("topic-id")) : Uuid();
  if (!id) return mistake("{}", id.error().message);
  TRY(const Topics all, all_topics(run.admin()));
  TRY(const Names names, chosen_topics(run, all, *id));
  if (run.has("alter")) {
    TRY(const auto assignment, replica_assignment(run.value("replica-assignment")));
    return grow_topics(run, all, names, assignment);
  }
  if (run.has("delete")) return delete_chosen_topics(run, names);
  if (run.has("empty")) return empty_topics(run, all, names);
  if (run.has("list")) {
    run.print("{}\n", joined(names, "\n"));
    for (const std::string& name : names) run.row(name);
    return {};
  }
  if (!id->is_zero()) return print_topics(run, all, names);
  TRY(const int32_t page, run.given.number("partition-size-limit-per-response", 2000));
  TRY(const Topics described, describe_topics(run.admin(), names, page));
  return print_topics(run, described, described_order(names));
}

}  // namespace

AdminTool topics_tool() {
  static constexpr Option flags[] = {
      {.name = "--create", .help = "Creates a topic.", .is_action = true},
      {.name = "--list", .help = "Lists the names of topics.", .is_action = true},
      {.name = "--describe",
       .help = "Shows partitions, replicas and non-default settings. The get-offsets tool shows offsets.",
       .is_action = true},
      {.name = "--alter", .help = "Adds partitions. The configs tool changes settings.", .is_action = true},
      {.name = "--delete", .help = "Deletes topics with all their records.", .is_action = true},
      {.name = "--empty",
       .help = "Deletes all records of topics, and keeps the topics. kafka-topics.sh lacks this action.",
       .is_action = true,
       .is_own = true},
      {.name = "--name",
       .value = "topic",
       .repeated = true,
       .help = "The exact name of a topic. May be repeated. kafka-topics.sh lacks this option.",
       .is_own = true},
      {.name = "--topic",
       .value = "topic",
       .help = "The topic's name for --create. For other actions, a regular expression that matches whole names."},
      {.name = "--topic-id", .value = "id", .help = "The id of the topic to describe, instead of --topic."},
      {.name = "--partitions",
       .value = "count",
       .help = "The number of partitions. Default: the broker's num.partitions. Adding partitions changes which "
               "partition a key maps to."},
      {.name = "--replication-factor",
       .value = "count",
       .help = "The number of replicas of each partition. Default: the broker's default.replication.factor."},
      {.name = "--replica-assignment",
       .value = "1:2,2:3,...",
       .help = "The broker ids of each partition. The first id is the preferred leader."},
      {.name = "--config",
       .value = "key=value",
       .repeated = true,
       .help = "A setting of the new topic. May be repeated."},
      {.name = "--delete-config", .value = "key", .repeated = true, .help = "Deprecated. Has no effect."},
      {.name = "--if-exists", .help = "Does not fail if the topic does not exist."},
      {.name = "--if-not-exists", .help = "Does not fail if the topic already exists."},
      {.name = "--exclude-internal", .help = "Omits internal topics, such as __consumer_offsets."},
      {.name = "--under-replicated-partitions",
       .help = "Describes only partitions with a replica that is not in sync."},
      {.name = "--unavailable-partitions", .help = "Describes only partitions without a leader."},
      {.name = "--under-min-isr-partitions",
       .help = "Describes only partitions with fewer than min.insync.replicas in-sync replicas."},
      {.name = "--at-min-isr-partitions",
       .help = "Describes only partitions with exactly min.insync.replicas in-sync replicas."},
      {.name = "--topics-with-overrides",
       .help = "Describes only topics with non-default settings, and omits their partitions."},
      {.name = "--partition-size-limit-per-response",
       .value = "count",
       .help = "The maximum number of partitions in one response. Default: 2000."},
  };
  return {
      .program = "kafka-topics",
      .purpose = "Creates, lists, describes and deletes topics, and adds partitions.",
      .flags = flags,
      .looking = {"list", "describe"},
      .what_stays = "A request that was sent may still take effect; --describe shows the current topics.",
      .check = check_topics,
      .act = act_on_topics,
      .report = [](Invocation& run, const Error& error) { return report_while_executing("topic", run, error); },
      .native = {.changes_cluster = without("--list --describe"),
                 .plain_argument = {"TOPIC", "--name", PlainArgument::repeated, without("--list --topic --topic-id")},
                 .note = "Except in list and describe, --topic takes a valid topic name literally.",
                 .examples = {{"Create a topic with six partitions, which keeps records for a week",
                               "castellan topics create payments --partitions 6 --config retention.ms=7d"},
                              {"List all topics", "castellan topics list"},
                              {"Show the partitions that have a replica out of sync. castellan doctor shows why",
                               "castellan topics describe --under-replicated-partitions"},
                              {"Delete the records of a topic, and keep the topic", "castellan topics empty payments"},
                              {"Delete a topic", "castellan topics delete payments"},
                              {"Protect the topics that match a regular expression from deletion",
                               "castellan configs alter --broker-defaults --add-config "
                               "'castellan.policy.protected.topics=ledger|audit-.*'"}}}};
}

}  // namespace castellan::cli::admin
