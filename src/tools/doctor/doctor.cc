// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan doctor`: examines a node's configuration and directories, a running cluster, or both
// (doc/reference/tools/doctor.md).

#include <ostream>

#include "common/config/mask_secrets.h"
#include "tools/admin_connection.h"
#include "tools/doctor/checks.h"
#include "tools/tools.h"

namespace castellan::cli {
namespace {

void examine_node(const Parsed& parsed, const std::optional<client::ClusterOptions>& cluster, Duration timeout,
                  Environment& environment, doctor::Report& report) {
  ServerArguments arguments{.file = *parsed.find("config")};
  arguments.add_overrides(parsed.values("override"));
  auto config = doctor::check_settings(arguments, environment.files, report);
  if (!config) return;
  doctor::Subject subject{environment, arguments.file, std::move(*config), parsed.has("offline"), timeout};
  check_directories(subject, report);
  check_metadata_log(subject, report);
  check_partition_folders(subject, report);
  check_strays(subject, report);
  check_inputs_for_owner(subject, report);
  apply_dynamic_listeners(subject, report);
  if (!subject.offline) check_listeners(subject, report);
  check_security(subject, report);
  if (!cluster || cluster->controllers) {
    for (const auto& [id, acl] : subject.stored.image.acls) check_acl(acl, report);
  }
  check_quorum_settings(subject, report);
  if (!subject.offline) {
    check_quorum(subject, report);
    check_brokers(subject, report);
    if (!cluster || cluster->controllers) check_health_through_node(subject, report);
  }
  check_tiered_storage(subject, cluster, parsed.has("test-upload"), report);
  check_capacity(subject, report);
  check_pitfalls(subject, report);
  check_upgrade(subject, report);
}

}  // namespace

ToolSpec doctor_spec() {
  return {
      .program = "castellan doctor",
      .purpose =
          "Finds what is wrong with a node or a cluster, and what would block a migration from Apache Kafka. Changes "
          "nothing. Exit codes: 0 no problem, 1 errors, 2 only warnings, 3 wrong usage.",
      .commands =
          {{.name = "",
            .help = "",
            .options = {{.name = "--config",
                         .short_name = "-c",
                         .value = "CONFIG",
                         .help = "The node's server.properties. The option's name can be omitted."},
                        {.name = "--override",
                         .value = "OVERRIDE",
                         .repeated = true,
                         .help = "A KEY=VALUE that replaces the file's, as for the server."},
                        {.name = "--offline",
                         .exclusive_group = 1,
                         .help = "Skips name lookups, port checks and connections to other nodes."},
                        {.name = "--bootstrap-server",
                         .value = "BOOTSTRAP_SERVER",
                         .exclusive_group = 1,
                         .help = "The HOST:PORT list of a running cluster's brokers."},
                        {.name = "--bootstrap-controller",
                         .value = "BOOTSTRAP_CONTROLLER",
                         .exclusive_group = 1,
                         .help = "The HOST:PORT list of its controllers."},
                        {.name = "--command-config",
                         .value = "COMMAND_CONFIG",
                         .help = "Client properties for the connection to that cluster."},
                        {.name = "--timeout-ms",
                         .value = "TIMEOUT_MS",
                         .type = Option::Type::milliseconds,
                         .help = "How long to wait for each peer: milliseconds, or a time such as 10s. Default: 5000."},
                        {.name = "--test-upload",
                         .help = "Also uploads, reads and deletes one small object in the store of tiered storage."},
                        json_option}}},
      // With a file, the doctor checks a cluster only if the command line names one.
      .native = {.changes_cluster = never,
                 .takes_address = without("--config --offline"),
                 .plain_argument = {"FILE", "--config"},
                 .examples = {{"Check a running cluster, and show why a replica is out of sync", "castellan doctor"},
                              {"Check a node's configuration and directories", "castellan doctor server.properties"}},
                 .usage_exit_code = doctor::exit_usage,
                 .reports_absent_cluster = true}};
}

int run_doctor(Parsed& parsed, Environment& environment) {
  const auto refuse = [&](std::string_view why) {
    return end_with(doctor::exit_usage, parsed.usage(config::mask_secrets(why)).error().message + "\n", environment);
  };
  const bool has_cluster = parsed.has("bootstrap-server") || parsed.has("bootstrap-controller");
  if (!has_cluster && !parsed.has("config"))
    return refuse("name a server.properties file, --bootstrap-server or --bootstrap-controller");
  const std::chrono::milliseconds timeout(parsed.integer("timeout-ms", 5000));
  if (timeout.count() <= 0) return refuse("--timeout-ms must be positive");

  if (parsed.has("test-upload") && (parsed.has("offline") || !parsed.has("config")))
    return refuse("--test-upload needs a server.properties file, and does not work with --offline");
  std::optional<client::ClusterOptions> cluster;
  if (has_cluster) {
    auto connection = read_connection(parsed, "castellan-doctor", environment.files);
    if (!connection) return refuse(connection.error().message);
    cluster = std::move(connection->options);
    cluster->timeout = cluster->one_attempt = timeout;
  }

  doctor::Report report;
  if (parsed.has("config")) examine_node(parsed, cluster, timeout, environment, report);
  if (cluster) doctor::check_cluster(*cluster, report);
  environment.out << (parsed.has("json") ? report.json() : report.text());
  return report.exit_code();
}

}  // namespace castellan::cli
