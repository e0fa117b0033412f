// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-client-metrics: subscriptions to the metrics of clients (KIP-714).

#include "client/admin/configs.h"
#include "tools/admin/invocation.h"

namespace castellan::cli::admin {
namespace {

Result<void> check_client_metrics(Invocation& run) {
  const FlagValues& given = run.given;
  if (given.count({"alter", "delete", "describe", "list"}) != 1)
    return given.usage("Command must include exactly one action: --alter, --delete, --describe or --list.");
  if (!run.has("bootstrap-server")) return mistake("--bootstrap-server must be specified.");
  TRY_VOID(given.exclude("list", {"name"}));
  for (const FlagName action : FlagNames{"delete", "describe", "list"})
    TRY_VOID(given.exclude(action, {"generate-name", "interval", "match", "metrics"}));
  if (run.has("alter") && given.count({"name", "generate-name"}) != 1)
    return mistake("One of --name or --generate-name must be specified with --alter.");
  if (!integer(given.value("interval", "0")))
    return mistake("Invalid interval value. Enter an integer, or leave empty to reset.");
  if (run.has("delete") && !run.has("name"))
    return mistake("A client metrics resource name must be specified with --delete.");
  return {};
}

Result<void> change_subscription(Invocation& run) {
  const std::string name = run.has("name") ? run.value("name") : random_uuid(run.environment.entropy).text();
  std::vector<SettingChange> changes;
  for (const auto& [flag, key] : {std::pair(FlagName("interval"), "interval.ms"), std::pair(FlagName("match"), "match"),
                                  std::pair(FlagName("metrics"), "metrics")}) {
    const std::string value = joined(run.list(flag));
    if (!value.empty()) changes.push_back({key, value});
    else if (run.has(flag) || run.has("delete")) changes.push_back({key});
  }
  TRY_VOID(alter_configs(run.admin(), ResourceType::CLIENT_METRICS, name, changes));
  run.print("{} client metrics config for {}.\n", run.has("delete") ? "Deleted" : "Altered", name);
  return {};
}

Result<void> act_on_client_metrics(Invocation& run) {
  if (run.has("alter") || run.has("delete")) return change_subscription(run);
  TRY(const Names names, list_config_resources(run.admin(), ResourceType::CLIENT_METRICS));
  if (run.has("list")) {
    run.print("{}\n", joined(names, "\n"));
    for (const std::string& name : names) run.row(name);
    return {};
  }
  if (run.has("name") && !contains(names, run.value("name")))
    run.print("The client metric resource {} doesn't exist and doesn't have dynamic config.\n", run.value("name"));
  for (const std::string& name : names) {
    if (run.has("name") && name != run.value("name")) continue;
    run.print("Client metrics configs for {} are:\n", name);
    TRY(const Settings settings, describe_configs(run.admin(), ResourceType::CLIENT_METRICS, {name}).front());
    Json configs = Json::object();
    for (const Setting& setting : hash_order_by(settings, [](const Setting& one) { return java_hash(one.name); })) {
      run.print("  {}={}\n", setting.name, setting.value.value_or("null"));
      configs.set(setting.name, setting.value);
    }
    run.row(Json::object().set("name", name).set("configs", configs));
  }
  return {};
}

}  // namespace

AdminTool client_metrics_tool() {
  static constexpr Flag flags[] = {
      {.name = "list", .help = "Prints the names of the subscriptions."},
      {.name = "describe", .help = "Shows one, or all."},
      {.name = "alter", .help = "Makes or changes one. An empty value goes back to the default."},
      {.name = "delete", .help = "Deletes one."},
      {.name = "name", .value = "name", .help = "Of the subscription."},
      {.name = "generate-name", .help = "Gives it a random name."},
      {.name = "metrics", .value = "prefix,...", .repeated = true, .help = "Which metrics clients send; * for all."},
      {.name = "interval", .value = "milliseconds", .help = "How often."},
      {.name = "match",
       .value = "key=pattern,...",
       .repeated = true,
       .help = "Which clients, by client_id, client_instance_id, client_software_name, client_software_version, "
               "client_source_address or client_source_port."},
  };
  return {.program = "kafka-client-metrics",
          .purpose = "Says which clients send which of their metrics to the brokers.",
          .flags = flags,
          .looking = {"list", "describe"},
          .check = check_client_metrics,
          .act = act_on_client_metrics,
          .report = [](Invocation& run, const Error& error) {
            return report_while_executing("client metrics", run, error);
          }};
}

}  // namespace castellan::cli::admin
