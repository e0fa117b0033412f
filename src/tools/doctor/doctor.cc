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

CommandLine doctor_command_line() {
  using Kind = Option::Kind;
  return {
      "castellan doctor",
      "Finds what is wrong with a node or a cluster, and what would block a migration from Apache Kafka. Changes "
      "nothing. Exit codes: 0 no problem, 1 errors, 2 only warnings, 3 wrong usage.",
      {{.name = "",
        .help = "",
        .options = {
            {"--config", "-c", Kind::value, false, 0,
             "The node's server.properties. The option's name can be omitted."},
            {"--override", "", Kind::repeated, false, 0, "A KEY=VALUE that replaces the file's, as for the server."},
            {"--offline", "", Kind::flag, false, 1, "Skips name lookups, port checks and connections to other nodes."},
            {"--bootstrap-server", "", Kind::value, false, 1, "The HOST:PORT list of a running cluster's brokers."},
            {"--bootstrap-controller", "", Kind::value, false, 1, "The HOST:PORT list of its controllers."},
            {"--command-config", "", Kind::value, false, 0, "Client properties for the connection to that cluster."},
            {"--timeout-ms", "", Kind::value, false, 0,
             "How long to wait for each peer: milliseconds, or a time such as 10s. Default: 5000.",
             Option::Type::milliseconds},
            {"--test-upload", "", Kind::flag, false, 0,
             "Also uploads, reads and deletes one small object in the store of tiered storage."},
            json_option}}}};
}

// CommandLine has no optional positional argument, so a bare FILE gets its option's name.
std::vector<std::string> with_config_option(std::span<const std::string> given) {
  std::vector<std::string> arguments;
  bool is_value = false;
  for (const std::string& argument : given) {
    const bool is_option = argument.starts_with('-');
    arguments.push_back(is_option || is_value ? argument : "--config=" + argument);
    const bool has_value = argument.starts_with("--") ? argument.contains('=') : argument.size() > 2;
    constexpr std::string_view flags[] = {"--json", "--offline", "--test-upload"};
    const bool is_flag = std::ranges::any_of(flags, [&](std::string_view flag) { return flag.starts_with(argument); });
    is_value = is_option && !has_value && !is_flag;
  }
  return arguments;
}

void examine_node(const Parsed& parsed, const std::optional<client::ClusterOptions>& cluster, Duration timeout,
                  Environment& environment, doctor::Report& report) {
  ServerArguments arguments{.file = *parsed.value("--config")};
  for (const std::string& setting : parsed.values("--override")) {
    const size_t equals = setting.find('=');
    arguments.overrides.emplace_back(setting.substr(0, equals),
                                     equals == std::string::npos ? "" : setting.substr(equals + 1));
  }
  auto config = doctor::check_settings(arguments, environment.files, report);
  if (!config) return;
  doctor::Subject subject{environment, arguments.file, std::move(*config), parsed.has("--offline"), timeout};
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
  check_tiered_storage(subject, cluster, parsed.has("--test-upload"), report);
  check_capacity(subject, report);
  check_pitfalls(subject, report);
  check_upgrade(subject, report);
}

}  // namespace

Manual doctor_manual() { return doctor_command_line().manual(); }

int run_doctor(std::span<const std::string> arguments, Environment& environment) {
  const CommandLine line = doctor_command_line();
  const Parsed parsed = line.parse(with_config_option(arguments), environment.files);
  if (parsed.exit_code) return end_with(*parsed.exit_code == 0 ? 0 : doctor::exit_usage, parsed.message, environment);
  const auto refuse = [&](std::string_view why) {
    return end_with(doctor::exit_usage, line.error_text(config::mask_secrets(why)), environment);
  };
  const bool has_cluster = parsed.has("--bootstrap-server") || parsed.has("--bootstrap-controller");
  if (!has_cluster && !parsed.has("--config"))
    return refuse("name a server.properties file, --bootstrap-server or --bootstrap-controller");
  const std::chrono::milliseconds timeout(parsed.number("--timeout-ms", 5000));
  if (timeout.count() <= 0) return refuse("--timeout-ms must be positive");

  if (parsed.has("--test-upload") && (parsed.has("--offline") || !parsed.has("--config")))
    return refuse("--test-upload needs a server.properties file, and does not work with --offline");
  std::optional<client::ClusterOptions> cluster;
  if (has_cluster) {
    auto connection = read_connection(parsed, "castellan-doctor", environment.files);
    if (!connection) return refuse(connection.error().message);
    cluster = std::move(connection->options);
    cluster->timeout = cluster->one_attempt = timeout;
  }

  doctor::Report report;
  if (parsed.has("--config")) examine_node(parsed, cluster, timeout, environment, report);
  if (cluster) doctor::check_cluster(*cluster, report);
  environment.out << (parsed.has("--json") ? report.json() : report.text());
  return report.exit_code();
}

}  // namespace castellan::cli
