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
Result<client::ClusterOptions> pod::connection_of(const Parsed& parsed, std::string_view addresses) {
  config::ConfigMap properties;
  for (const std::string& setting : parsed.values("command-property")) {
    const size_t equals = setting.find('=');
    if (equals == std::string::npos) return fail(ErrorCode::INVALID_CONFIG, "--command-property takes KEY=VALUE");
    properties[setting.substr(0, equals)] = setting.substr(equals + 1);
  }
  TRY(auto options, cluster_options("--bootstrap-server", addresses, properties, "castellan-pod"));
  options.timeout = std::chrono::milliseconds(parsed.integer("timeout-ms", 15'000));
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

ToolSpec pod_spec() {
  const Option property{.name = "--command-property",
                        .value = "COMMAND_PROPERTY",
                        .repeated = true,
                        .help = "A KEY=VALUE client setting for connections to nodes."};
  const Option bootstrap = {.name = "--bootstrap-server",
                            .value = "BOOTSTRAP_SERVER",
                            .required = true,
                            .help = "The HOST:PORT list of the brokers."};
  const std::vector<Option> scale{
      bootstrap,
      property,
      {.name = "--brokers",
       .value = "BROKERS",
       .type = Option::Type::int32,
       .required = true,
       .help = "The number of brokers that remain."},
      {.name = "--first-broker-id",
       .value = "FIRST_BROKER_ID",
       .type = Option::Type::int32,
       .required = true,
       .help = "The node id of the broker with ordinal 0."},
      {.name = "--controllers",
       .value = "CONTROLLERS",
       .type = Option::Type::int32,
       .required = true,
       .help = "The number of controllers that remain. Their ids begin at 0."},
      {.name = "--shrinks", .help = "Pods are known to be removed, so an unreachable cluster is an error."},
      {.name = "--next-pod",
       .value = "NEXT_POD",
       .repeated = true,
       .help = "The name of a pod that does not remain. If it resolves, --shrinks applies."},
      {.name = "--balance-timeout",
       .value = "BALANCE_TIMEOUT",
       .type = Option::Type::seconds,
       .help = "The time limit for draining and filling brokers: seconds, or a time such as 10m. Default: no replica "
               "moves."},
      {.name = "--previous-brokers",
       .value = "PREVIOUS_BROKERS",
       .type = Option::Type::int32,
       .help = "The number of brokers before the upgrade, if it is known."},
      {.name = "--timeout-ms",
       .value = "TIMEOUT_MS",
       .type = Option::Type::milliseconds,
       .help = "How long to try to reach the cluster: milliseconds, or a time such as 30s. Default: 15000."}};
  return {
      .program = "castellan pod",
      .purpose = "Runs the steps of the Helm chart inside a pod.",
      .commands =
          {{"prepare",
            "Writes server.properties, and formats an empty volume once its cluster is known.",
            {{.name = "--template",
              .value = "TEMPLATE",
              .required = true,
              .help = "A server.properties with placeholders such as @NODE_ID@."},
             {.name = "--output", .value = "OUTPUT", .required = true, .help = "Where server.properties is written."},
             {.name = "--pod-name",
              .value = "POD_NAME",
              .required = true,
              .help = "The pod's name, which ends with its ordinal."},
             {.name = "--first-node-id",
              .value = "FIRST_NODE_ID",
              .type = Option::Type::int32,
              .required = true,
              .help = "The node id of the pod with ordinal 0."},
             {.name = "--members",
              .value = "MEMBERS",
              .required = true,
              .help = "A file with the HTTP HOST:PORT of every pod. Only the first may form the cluster."},
             {.name = "--cluster-record",
              .value = "CLUSTER_RECORD",
              .help = "The ConfigMap that records that the cluster has been formed."},
             {.name = "--cluster-id", .value = "CLUSTER_ID", .help = "The cluster id. Default: a random one."},
             {.name = "--rack-label",
              .value = "RACK_LABEL",
              .help = "The label of the Kubernetes node that gives @RACK@."},
             {.name = "--node-name", .value = "NODE_NAME", .help = "The name of that Kubernetes node."},
             {.name = "--external-host",
              .value = "EXTERNAL_HOST",
              .help = "The value of @EXTERNAL_HOST@. Default: the address of the pod's load balancer."},
             {.name = "--first-node-port",
              .value = "FIRST_NODE_PORT",
              .type = Option::Type::int32,
              .help = "The @NODE_PORT@ of the pod with ordinal 0."},
             property}},
           {"check-scale", "Fails if a broker to be removed holds replicas, or the quorum would lose its majority.",
            scale},
           {"finish-scale", "Removes the nodes of deleted pods from the quorum, and unregisters them.", scale},
           {"sync-users",
            "Synchronizes the SCRAM users with a folder that has one password file for each user.",
            {bootstrap,
             property,
             {.name = "--users", .value = "USERS", .required = true, .help = "The folder with the password files."},
             {.name = "--mechanism",
              .value = "MECHANISM",
              .choices = "SCRAM-SHA-256|SCRAM-SHA-512",
              .required = true,
              .help = "The SCRAM mechanism."},
             {.name = "--delete-others", .help = "Deletes the credentials of users that have no file."}}}},
      .native = {
          .takes_address = never,
          .examples = {{"Check that the cluster can shrink to three brokers and three controllers",
                        "castellan pod check-scale --bootstrap-server localhost:9092 --brokers 3 --first-broker-id 1 "
                        "--controllers 3"}}}};
}

int run_pod(Parsed& parsed, Environment& environment) {
  // The first process of a container ignores SIGTERM unless it has a handler.
  on_interrupt_say("The step can be run again.");
  const auto command = parsed.command == "prepare"        ? pod::prepare
                       : parsed.command == "check-scale"  ? pod::check_scale
                       : parsed.command == "finish-scale" ? pod::finish_scale
                                                          : pod::sync_users;
  return end_with(command(parsed, environment), environment);
}

}  // namespace castellan::cli
