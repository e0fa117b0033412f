// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-client-metrics: subscriptions to the metrics of clients (KIP-714).

#include "client/admin/configs.h"
#include "tools/admin/invocation.h"

namespace castellan::cli::admin {
namespace {

Result<void> check_client_metrics(Invocation& run) {
  const Parsed& given = run.given;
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
  if (run.has("delete") && run.is_native()) {
    // A user may be allowed to delete a subscription, but not to list them.
    const auto names = list_config_resources(run.admin(), ResourceType::CLIENT_METRICS);
    if (!names && names.error().code == ErrorCode::REQUEST_TIMED_OUT) return unexpected(names.error());
    if (names && !contains(*names, name)) return mistake("The client metrics subscription '{}' does not exist.", name);
  }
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
  if (run.has("name") && !contains(names, run.value("name"))) {
    run.print("The client metric resource {} doesn't exist and doesn't have dynamic config.\n", run.value("name"));
    run.note_failure();
  }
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
  static constexpr Option flags[] = {
      {.name = "--list", .help = "Lists the names of the subscriptions.", .is_action = true},
      {.name = "--describe", .help = "Shows one subscription, or all subscriptions.", .is_action = true},
      {.name = "--alter",
       .help = "Creates or changes a subscription. An empty value resets a setting to its default.",
       .is_action = true},
      {.name = "--delete", .help = "Deletes a subscription.", .is_action = true},
      {.name = "--name", .value = "name", .help = "The name of the subscription."},
      {.name = "--generate-name", .help = "Gives the new subscription a random name."},
      {.name = "--metrics",
       .value = "prefix,...",
       .repeated = true,
       .help = "The name prefixes of the metrics that clients send. * means all metrics."},
      {.name = "--interval", .value = "milliseconds", .help = "The interval at which clients send metrics."},
      {.name = "--match",
       .value = "key=pattern,...",
       .repeated = true,
       .help = "Selects clients by client_id, client_instance_id, client_software_name, client_software_version, "
               "client_source_address or client_source_port."},
  };
  return {
      .program = "kafka-client-metrics",
      .purpose = "Manages the subscriptions that make clients send their metrics to the brokers.",
      .flags = flags,
      .looking = {"list", "describe"},
      .check = check_client_metrics,
      .act = act_on_client_metrics,
      .report = [](Invocation& run,
                   const Error& error) { return report_while_executing("client metrics", run, error); },
      .native = {.changes_cluster = without("--list --describe"),
                 .examples = {{"Collect all metrics of all clients every minute",
                               "castellan client-metrics alter --name everything --metrics '*' --interval 60000"}}}};
}

}  // namespace castellan::cli::admin
