// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan balance`: the command line, and the exit codes.

#include <ostream>

#include "tools/admin_connection.h"
#include "tools/balance/commands.h"
#include "tools/tools.h"

namespace castellan::cli {

namespace {

CommandLine balance_command_line() {
  using enum Option::Kind;
  using enum Option::Type;
  const Option server{
      "--bootstrap-server", "", value, true, 1, "A comma-separated list of host:port pairs of brokers."};
  const Option config{"--command-config", "", value, false, 0, "A file with client properties."};
  const Option from{"--from", "", value, true, 1, "A file from `status --json`, for a dry run without a cluster."};
  const Option json{"--json", "", flag, false, 0, "Prints the result as JSON, and all text to standard error."};
  const Option brokers{"--brokers", "", value, true, 0, "The ids of the brokers, such as 4,5."};
  const Option log_dir{"--log-dir", "", value, false, 0, "Selects one log directory of the broker."};
  const Option exclude{
      "--exclude-topics", "", value, false, 0, "A regular expression for topics that move only to empty a broker."};
  const Option timeout{
      "--timeout", "", value, false, 0, "The time limit: seconds, or a time such as 10m. Default: none.", seconds};
  const Option disk_limit{
      "--disk-limit", "", value,
      false,          0,  "No move fills a disk beyond this percentage. Default: the cluster's setting, or 85.",
      int32};
  const auto moving = [&](std::vector<Option> own) {
    own.insert(
        own.end(),
        {server,
         from,
         config,
         {"--dry-run", "", flag, false, 0, "Prints the plan, and changes nothing."},
         json,
         {"--throttle", "", value, false, 0,
          "The bytes per second for each broker and direction, such as 50MB or 1GiB. Default: the cluster's setting, "
          "or 50MiB.",
          bytes},
         {"--max-moves", "", value, false, 0,
          "The number of replicas that a broker receives at a time. Default: the cluster's setting, or 8.", int32},
         disk_limit,
         exclude,
         timeout});
    return own;
  };
  return {
      "castellan balance",
      "Moves replicas and leaders between brokers. It works with Apache Kafka clusters too. The exit code is 0 if "
      "the work is done or safe, 2 if it is refused, unsafe or unfinished, and 1 after an error.",
      {{"status",
        "Shows each broker's load, the running moves and stuck partitions.",
        {server, from, config, json, disk_limit, exclude}},
       {"rebalance", "Balances racks, disks, bytes, replicas and leaders.", moving({})},
       {"drain", "Cordons brokers or a log directory, and moves all replicas off them.", moving({brokers, log_dir})},
       {"undrain", "Removes the cordon of brokers.", {brokers, log_dir, server, config, json, timeout}},
       {"decommission", "Drains brokers, waits until they are stopped, and unregisters them.", moving({brokers})},
       {"replication-factor", "Changes the replication factor of topics.",
        moving({{"--topics", "", value, true, 0, "A regular expression for the whole names of the topics."},
                {"--to", "", value, true, 0, "The new replication factor.", int32}})},
       {"can-stop",
        "Checks that each partition keeps min.insync.replicas, and the quorum its majority, without these nodes.",
        {brokers,
         server,
         from,
         config,
         json,
         timeout,
         {"--exclude-topics", "", value, false, 0, "A regular expression for topics that may become unavailable."}}},
       {"cancel", "Cancels all reassignments, and removes the balancer's throttles.", {server, config, json}}}};
}

Result<void> run_balance_command(balancer::Session& session, std::optional<client::ClusterOptions> connection) {
  TRY_VOID(session.open(std::move(connection)));
  const std::string& command = session.parsed.command;
  if (command == "status") return print_status(session);
  if (command == "rebalance") return rebalance(session);
  if (command == "drain") return drain(session);
  if (command == "undrain") return undrain(session);
  if (command == "decommission") return decommission(session);
  if (command == "replication-factor") return set_replication_factor(session);
  return command == "can-stop" ? can_stop(session) : cancel(session);
}

}  // namespace

Result<void> balancer::run_for_chart(Names arguments, client::ClusterOptions connection, Environment& environment) {
  arguments.emplace_back("--bootstrap-server=unused");
  const Parsed parsed = balance_command_line().parse(arguments, environment.files);
  if (parsed.exit_code) return fail(ErrorCode::INVALID_REQUEST, "{}", parsed.message);
  Session session(parsed, environment);
  session.is_for_chart = true;
  return run_balance_command(session, std::move(connection));
}

Manual balance_manual() { return balance_command_line().manual(); }

int run_balance(std::span<const std::string> arguments, Environment& environment) {
  const Parsed parsed = balance_command_line().parse(command_first(arguments, connection_options()), environment.files);
  if (parsed.exit_code) return end_with(*parsed.exit_code, parsed.message, environment);
  balancer::Session session(parsed, environment);
  const auto done = run_balance_command(session, std::nullopt);
  clear_progress();
  const bool is_refused = !done && done.error().code == balancer::refusal;
  if (!done && !is_refused) {
    const std::string cause = session.connection_trouble();
    return end_with(1, fmt::format("castellan balance: {}{}\n", done.error().message, cause), environment);
  }
  if (session.prints_json() && !session.has_printed_json) {
    Json result = Json::object().set("ok", !is_refused);
    environment.out << result.set("reason", is_refused ? Json(done.error().message) : Json()).text() << "\n";
  }
  if (!is_refused) return 0;
  environment.err << done.error().message << "\n";
  return 2;
}

}  // namespace castellan::cli
