// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan pod`: the command line, and what its commands share.

#include <ostream>
#include <thread>

#include "common/config/mask_secrets.h"
#include "tools/admin_connection.h"
#include "tools/pod/commands.h"
#include "tools/terminal.h"
#include "tools/tools.h"

namespace castellan::cli {
namespace {

CommandLine pod_command_line() {
  using Kind = Option::Kind;
  const auto text = [](std::string_view name, bool required, std::string_view help) {
    return Option{name, "", Kind::value, required, 0, help};
  };
  const auto number = [](std::string_view name, bool required, std::string_view help) {
    return Option{name, "", Kind::value, required, 0, help, Option::Type::int32};
  };
  const Option property{
      "--command-property", "", Kind::repeated, false, 0, "A KEY=VALUE client setting for connections to nodes."};
  const Option bootstrap = text("--bootstrap-server", true, "The HOST:PORT list of the brokers.");
  const std::vector<Option> scale{
      bootstrap,
      property,
      number("--brokers", true, "The number of brokers that remain."),
      number("--first-broker-id", true, "The node id of the broker with ordinal 0."),
      number("--controllers", true, "The number of controllers that remain. Their ids begin at 0."),
      {"--shrinks", "", Kind::flag, false, 0, "Pods are known to be removed, so an unreachable cluster is an error."},
      {"--next-pod", "", Kind::repeated, false, 0,
       "The name of a pod that does not remain. If it resolves, --shrinks applies."},
      {"--balance-timeout", "", Kind::value, false, 0,
       "The time limit for draining and filling brokers: seconds, or a time such as 10m. Default: no replica moves.",
       Option::Type::seconds},
      number("--previous-brokers", false, "The number of brokers before the upgrade, if it is known."),
      {"--timeout-ms", "", Kind::value, false, 0,
       "How long to try to reach the cluster: milliseconds, or a time such as 30s. Default: 15000.",
       Option::Type::milliseconds}};
  return {
      "castellan pod",
      "Runs the steps of the Helm chart inside a pod.",
      {{"prepare",
        "Writes server.properties, and formats an empty volume once its cluster is known.",
        {text("--template", true, "A server.properties with placeholders such as @NODE_ID@."),
         text("--output", true, "Where server.properties is written."),
         text("--pod-name", true, "The pod's name, which ends with its ordinal."),
         number("--first-node-id", true, "The node id of the pod with ordinal 0."),
         text("--members", true, "A file with the HTTP HOST:PORT of every pod. Only the first may form the cluster."),
         text("--cluster-record", false, "The ConfigMap that records that the cluster has been formed."),
         text("--cluster-id", false, "The cluster id. Default: a random one."),
         text("--rack-label", false, "The label of the Kubernetes node that gives @RACK@."),
         text("--node-name", false, "The name of that Kubernetes node."),
         text("--external-host", false,
              "The value of @EXTERNAL_HOST@. Default: the address of the pod's load balancer."),
         number("--first-node-port", false, "The @NODE_PORT@ of the pod with ordinal 0."), property}},
       {"check-scale", "Fails if a broker to be removed holds replicas, or the quorum would lose its majority.", scale},
       {"finish-scale", "Removes the nodes of deleted pods from the quorum, and unregisters them.", scale},
       {"sync-users",
        "Synchronizes the SCRAM users with a folder that has one password file for each user.",
        {bootstrap,
         property,
         text("--users", true, "The folder with the password files."),
         {"--mechanism", "", Kind::value, true, 0, "The SCRAM mechanism.", Option::Type::text,
          "SCRAM-SHA-256|SCRAM-SHA-512"},
         {"--delete-others", "", Kind::flag, false, 0, "Deletes the credentials of users that have no file."}}}}};
}

}  // namespace

Result<client::ClusterOptions> pod::connection_of(const Parsed& parsed, std::string_view addresses) {
  config::ConfigMap properties;
  for (const std::string& setting : parsed.values("--command-property")) {
    const size_t equals = setting.find('=');
    if (equals == std::string::npos) return fail(ErrorCode::INVALID_CONFIG, "--command-property takes KEY=VALUE");
    properties[setting.substr(0, equals)] = setting.substr(equals + 1);
  }
  TRY(auto options, cluster_options("--bootstrap-server", addresses, properties, "castellan-pod"));
  options.timeout = std::chrono::milliseconds(parsed.number("--timeout-ms", 15'000));
  options.one_attempt = std::min<Duration>(options.timeout, std::chrono::seconds(5));
  return options;
}

void pod::Retry::pause(const std::string& reason) {
  if (!reason.empty() && reason != last_reason_)
    environment_.out << "Waiting: " << config::mask_secrets(reason) << std::endl;
  last_reason_ = reason;
  std::this_thread::sleep_for(std::chrono::milliseconds(500));
}

Result<void> pod::prepare(const Parsed& parsed, Environment& environment) {
  TRY(const config::ServerConfig server, write_config(parsed, environment));
  return prepare_volume(server, parsed, environment);
}

Manual pod_manual() { return pod_command_line().manual(); }

int run_pod(std::span<const std::string> arguments, Environment& environment) {
  const Parsed parsed = pod_command_line().parse(arguments, environment.files);
  if (parsed.exit_code) return end_with(*parsed.exit_code, parsed.message, environment);
  // The first process of a container ignores SIGTERM unless it has a handler.
  on_interrupt_say("The step can be run again.");
  const auto command = parsed.command == "prepare"        ? pod::prepare
                       : parsed.command == "check-scale"  ? pod::check_scale
                       : parsed.command == "finish-scale" ? pod::finish_scale
                                                          : pod::sync_users;
  return end_with(command(parsed, environment), environment);
}

}  // namespace castellan::cli
