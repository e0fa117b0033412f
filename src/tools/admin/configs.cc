// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-configs.

#include <algorithm>

#include "client/admin/configs.h"
#include "client/admin/groups.h"
#include "client/admin/topics.h"
#include "metadata/controller/topics.h"
#include "tools/admin/config_entities.h"
#include "tools/usage/settings.h"

namespace castellan::cli::admin {
namespace {

ResourceType resource_type_of(const std::string& type) {
  if (type == "topics") return ResourceType::TOPIC;
  if (type == "brokers") return ResourceType::BROKER;
  if (type == "broker-loggers") return ResourceType::BROKER_LOGGER;
  return type == "groups" ? ResourceType::GROUP : ResourceType::CLIENT_METRICS;
}

// Those that exist, and those that have only settings; if the latter cannot be listed, `asked` may be such.
Result<Names> configurable_groups(Admin& admin, const Names& asked) {
  TRY(const auto groups, list_groups(admin));
  Names names;
  for (const GroupListing& group : groups) names.push_back(group.id);
  names = hash_order(names);
  auto others = list_config_resources(admin, ResourceType::GROUP);
  if (!others && others.error().code != ErrorCode::UNSUPPORTED_VERSION &&
      others.error().code != ErrorCode::CLUSTER_AUTHORIZATION_FAILED)
    return others;
  for (const std::string& name : others.value_or(asked)) {
    if (!contains(names, name)) names.push_back(name);
  }
  return names;
}

Result<Names> existing_resources(Admin& admin, ResourceType type, const Names& asked) {
  if (type == ResourceType::GROUP) return configurable_groups(admin, asked);
  if (type == ResourceType::CLIENT_METRICS) return list_config_resources(admin, type);
  if (type == ResourceType::TOPIC) {
    TRY(const Topics topics, all_topics(admin));
    return hash_order(topics.names);
  }
  TRY(const Ids ids, admin.node_ids());
  Names names;
  for (const int32_t id : hash_order(ids)) names.push_back(std::to_string(id));
  names.emplace_back();
  return names;
}

Json print_setting(Invocation& run, const Setting& setting) {
  Names texts;
  Json synonyms = Json::array();
  for (const auto& one : setting.synonyms) {
    texts.push_back(fmt::format("{}:{}={}", source_name(one.source), one.name, one.value.value_or("null")));
    synonyms.add(Json::object().set("name", one.name).set("value", one.value).set("source", source_name(one.source)));
  }
  run.print("  {}={} sensitive={} synonyms={{{}}}\n", setting.name, setting.value.value_or("null"),
            setting.is_sensitive, joined(texts, ", "));
  return Json::object()
      .set("value", setting.value)
      .set("source", source_name(setting.config_source))
      .set("sensitive", setting.is_sensitive)
      .set("synonyms", synonyms);
}

Result<void> describe_resources(Invocation& run, const Entities& entities) {
  const ResourceType type = resource_type_of(entities.type());
  const bool all = run.has("all");
  Names names = entities.names.empty() ? Names() : Names{entities.names.front()};
  if (type == ResourceType::TOPIC && !names.empty()) TRY_VOID(controller::validate_topic_name(names.front()));
  if (names.empty() || !all) {
    TRY(const Names existing, existing_resources(run.admin(), type, names));
    if (names.empty()) {
      names = existing;
    } else if (!contains(existing, names.front())) {
      run.print("The {} '{}' doesn't exist and doesn't have dynamic config.\n", entities.singular(), names.front());
      run.note_failure();
      return {};
    }
  }
  auto results = describe_configs(run.admin(), type, names);
  for (size_t i = 0; i < names.size(); ++i) {
    const std::string& name = names[i];
    if (name.empty()) run.print("Default configs for {} in the cluster are:\n", entities.type());
    else run.print("{} configs for {} {} are:\n", all ? "All" : "Dynamic", entities.singular(), run.for_output(name));
    TRY(const Settings settings, std::move(results[i]));
    std::map<std::string, const Setting*> sorted;
    for (const Setting& setting : settings) {
      if (all || setting.config_source == own_source(type, name)) sorted[setting.name] = &setting;
    }
    Json configs = Json::object();
    for (const auto& [key, setting] : sorted) configs.set(key, print_setting(run, *setting));
    run.row(Json::object()
                .set("entityType", entities.type())
                .set("entityName", name.empty() ? Json() : Json(name))
                .set("configs", configs));
  }
  return {};
}

// Refuses to delete a key that is unknown here and that the entity does not have. A broker ignores such a deletion.
Result<void> check_deleted_keys(Invocation& run, const Entities& entities, const Names& keys) {
  const ResourceType type = resource_type_of(entities.type());
  if (type == ResourceType::BROKER_LOGGER || type == ResourceType::CLIENT_METRICS) return {};
  const bool is_broker = type == ResourceType::BROKER;
  const auto scope = is_broker                     ? config::Scope::broker
                     : type == ResourceType::TOPIC ? config::Scope::topic
                                                   : config::Scope::group;
  for (const std::string& key : keys) {
    const std::string suggestion = usage::suggest_key(scope, key);
    // A broker also has keys with a listener's prefix, and those of plug-ins.
    if (config::find_key(scope, key) != nullptr || (is_broker && suggestion.empty())) continue;
    const auto settings = describe_configs(run.admin(), type, {entities.names.front()}).front();
    if (!settings && settings.error().code == ErrorCode::REQUEST_TIMED_OUT) return unexpected(settings.error());
    if (settings && !std::ranges::contains(*settings, key, &Setting::name))
      return mistake("Unknown {} config name: {}.{}", entities.singular(), key, suggestion);
  }
  return {};
}

Result<void> alter_resource(Invocation& run, const Entities& entities, const ConfigChanges& wanted) {
  const ResourceType type = resource_type_of(entities.type());
  if (run.is_native()) TRY_VOID(check_deleted_keys(run, entities, wanted.deleted));
  std::vector<SettingChange> changes;
  changes.reserve(wanted.deleted.size() + wanted.added.size());
  for (const std::string& key : wanted.deleted) changes.push_back({key});
  for (const std::string& key : hash_order(keys_in(wanted.added))) changes.push_back({key, wanted.added.at(key)});
  if (type == ResourceType::BROKER_LOGGER) {
    TRY(const Settings loggers, describe_configs(run.admin(), type, entities.names).front());
    Names unknown;
    for (const SettingChange& change : changes) {
      if (!std::ranges::contains(loggers, change.key, &Setting::name)) unknown.push_back(change.key);
    }
    if (!unknown.empty()) return mistake("Invalid broker logger(s): {}", joined(unknown));
  }
  auto done = alter_configs(run.admin(), type, entities.names.front(), changes);
  if (done || (type != ResourceType::TOPIC && type != ResourceType::GROUP)) return done;
  const auto scope = type == ResourceType::TOPIC ? config::Scope::topic : config::Scope::group;
  for (const SettingChange& change : changes) {
    const std::string suggestion = run.is_native() ? usage::suggest_key(scope, change.key) : "";
    if (!suggestion.empty() && done.error().message.ends_with(change.key))
      return fail(done.error(), "{}.{}", done.error().message, suggestion);
  }
  return done;
}

Result<void> act_on_configs(Invocation& run) {
  const Entities entities = entities_of(run.given);
  if (run.has("describe")) return (entities.have_quotas() ? describe_quotas : describe_resources)(run, entities);
  TRY(const ConfigChanges changes, changes_of(run));
  TRY_VOID((entities.have_quotas() ? alter_quotas : alter_resource)(run, entities, changes));
  if (entities.names.front().empty())
    run.print("Completed updating default config for {} in the cluster.\n", entities.type());
  else run.print("Completed updating config for {} {}.\n", entities.singular(), entities.names.front());
  return {};
}

// Kafka's tool repeats its arguments here, passwords and all.
int report_configs(Invocation& run, const Error& error) {
  run.warn("{}{}\n",
           error.code == ErrorCode::NONE ? "" : "Error while executing config command: ", run.explained(error));
  return 1;
}

}  // namespace

AdminTool configs_tool() {
  static constexpr Option flags[] = {
      {.name = "--describe",
       .help = "Shows the settings of one entity, or of all entities of a type.",
       .is_action = true},
      {.name = "--all", .help = "With --describe, also shows defaults and static settings."},
      {.name = "--alter", .help = "Changes the settings of one entity.", .is_action = true},
      {.name = "--add-config",
       .value = "key=value,...",
       .help = "The settings to add or change. Put a value with commas in brackets: cleanup.policy=[compact,delete], "
               "SCRAM-SHA-256=[iterations=8192,password=...]. castellan config-doc lists the keys. The quota keys are "
               "producer_byte_rate, consumer_byte_rate, request_percentage, controller_mutation_rate and "
               "connection_creation_rate."},
      {.name = "--add-config-file", .value = "file", .help = "A properties file with the settings to add or change."},
      {.name = "--delete-config",
       .value = "key,...",
       .repeated = true,
       .help = "The settings to reset to their defaults."},
      {.name = "--entity-type",
       .value = "topics|clients|users|brokers|broker-loggers|ips|client-metrics|groups",
       .repeated = true,
       .help = "The type of the entity. The types users and clients can be combined."},
      {.name = "--entity-name",
       .value = "name",
       .repeated = true,
       .help = "The name of the entity. Give one for each --entity-type, in the same order."},
      {.name = "--entity-default",
       .help = "Selects the default for all users, clients, brokers or ips, instead of one name."},
      {.name = "--topic", .value = "name", .help = "Short for --entity-type topics --entity-name NAME."},
      {.name = "--client", .value = "id", .help = "Short for --entity-type clients --entity-name ID."},
      {.name = "--user", .value = "name", .help = "Short for --entity-type users --entity-name NAME."},
      {.name = "--broker", .value = "id", .help = "Short for --entity-type brokers --entity-name ID."},
      {.name = "--broker-logger", .value = "id", .help = "Short for --entity-type broker-loggers --entity-name ID."},
      {.name = "--ip", .value = "address", .help = "Short for --entity-type ips --entity-name ADDRESS."},
      {.name = "--group", .value = "id", .help = "Short for --entity-type groups --entity-name ID."},
      {.name = "--client-metrics",
       .value = "name",
       .help = "Short for --entity-type client-metrics --entity-name NAME."},
      {.name = "--client-defaults", .help = "Short for --entity-type clients --entity-default."},
      {.name = "--user-defaults", .help = "Short for --entity-type users --entity-default."},
      {.name = "--broker-defaults", .help = "Short for --entity-type brokers --entity-default."},
      {.name = "--ip-defaults", .help = "Short for --entity-type ips --entity-default."},
  };
  return {
      .program = "kafka-configs",
      .purpose = "Shows and changes the settings, quotas and SCRAM credentials of a running cluster.",
      .flags = flags,
      .controllers = true,
      .looking = {"describe"},
      .what_stays = "The change is atomic; --describe shows whether it was applied.",
      .check = check_configs,
      .act = act_on_configs,
      .report = report_configs,
      .native = {
          .changes_cluster = without("--describe"),
          .plain_argument = {"TOPIC", "--topic", PlainArgument::single,
                             without(
                                 "--entity-type --entity-name --entity-default --client --user --broker --ip --group "
                                 "--broker-logger --client-metrics --client-defaults --user-defaults "
                                 "--broker-defaults --ip-defaults")},
          .examples = {
              {"Keep a topic's records for one day", "castellan configs alter orders --add-config retention.ms=1d"},
              {"Protect topics from deletion. This replaces the former expression",
               "castellan configs alter --broker-defaults --add-config "
               "'castellan.policy.protected.topics=ledger|audit-.*'"},
              {"Show all settings of broker 1", "castellan configs describe --broker 1 --all"}}}};
}

}  // namespace castellan::cli::admin
