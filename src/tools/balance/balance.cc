// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan balance`: the command line, and the exit codes.

#include <ostream>

#include "tools/admin_connection.h"
#include "tools/arguments/parse.h"
#include "tools/balance/commands.h"
#include "tools/tools.h"

namespace castellan::cli {

namespace {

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
  const ToolSpec spec = balance_spec();
  const Call call = parse(spec, arguments, environment.reporter, environment.files);
  if (call.ending) return fail(ErrorCode::INVALID_REQUEST, "{}", call.ending->message);
  Session session(call.parsed, environment);
  session.is_for_chart = true;
  return run_balance_command(session, std::move(connection));
}

ToolSpec balance_spec() {
  const Option server{.name = "--bootstrap-server",
                      .value = "BOOTSTRAP_SERVER",
                      .required = true,
                      .exclusive_group = 1,
                      .help = "A comma-separated list of host:port pairs of brokers."};
  const Option config{.name = "--command-config", .value = "COMMAND_CONFIG", .help = "A file with client properties."};
  const Option from{.name = "--from",
                    .value = "FROM",
                    .required = true,
                    .exclusive_group = 1,
                    .help = "A file from `status --json`, for a dry run without a cluster."};
  const Option json{.name = "--json", .help = "Prints the result as JSON, and all text to standard error."};
  const Option brokers{
      .name = "--brokers", .value = "BROKERS", .required = true, .help = "The ids of the brokers, such as 4,5."};
  const Option log_dir{.name = "--log-dir", .value = "LOG_DIR", .help = "Selects one log directory of the broker."};
  const Option exclude{.name = "--exclude-topics",
                       .value = "EXCLUDE_TOPICS",
                       .help = "A regular expression for topics that move only to empty a broker."};
  const Option timeout{.name = "--timeout",
                       .value = "TIMEOUT",
                       .type = Option::Type::seconds,
                       .help = "The time limit: seconds, or a time such as 10m. Default: none."};
  const Option disk_limit{
      .name = "--disk-limit",
      .value = "DISK_LIMIT",
      .type = Option::Type::int32,
      .help = "No move fills a disk beyond this percentage. Default: the cluster's setting, or 85."};
  const auto moving = [&](std::vector<Option> own) {
    own.insert(
        own.end(),
        {server,
         from,
         config,
         {.name = "--dry-run", .help = "Prints the plan, and changes nothing."},
         json,
         {.name = "--throttle",
          .value = "THROTTLE",
          .type = Option::Type::bytes,
          .help = "The bytes per second for each broker and direction, such as 50MB or 1GiB. Default: the cluster's "
                  "setting, "
                  "or 50MiB."},
         {.name = "--max-moves",
          .value = "MAX_MOVES",
          .type = Option::Type::int32,
          .help = "The number of replicas that a broker receives at a time. Default: the cluster's setting, or 8."},
         disk_limit,
         exclude,
         timeout});
    return own;
  };
  return {
      .program = "castellan balance",
      .purpose =
          "Moves replicas and leaders between brokers. It works with Apache Kafka clusters too. The exit code is 0 if "
          "the work is done or safe, 2 if it is refused, unsafe or unfinished, and 1 after an error.",
      .commands =
          {{"status",
            "Shows each broker's load, the running moves and stuck partitions.",
            {server, from, config, json, disk_limit, exclude}},
           {"rebalance", "Balances racks, disks, bytes, replicas and leaders.", moving({})},
           {"drain", "Cordons brokers or a log directory, and moves all replicas off them.",
            moving({brokers, log_dir})},
           {"undrain", "Removes the cordon of brokers.", {brokers, log_dir, server, config, json, timeout}},
           {"decommission", "Drains brokers, waits until they are stopped, and unregisters them.", moving({brokers})},
           {"replication-factor", "Changes the replication factor of topics.",
            moving({{.name = "--topics",
                     .value = "TOPICS",
                     .required = true,
                     .help = "A regular expression for the whole names of the topics."},
                    {.name = "--to",
                     .value = "TO",
                     .type = Option::Type::int32,
                     .required = true,
                     .help = "The new replication factor."}})},
           {"can-stop",
            "Checks that each partition keeps min.insync.replicas, and the quorum its majority, without these nodes.",
            {brokers,
             server,
             from,
             config,
             json,
             timeout,
             {.name = "--exclude-topics",
              .value = "EXCLUDE_TOPICS",
              .help = "A regular expression for topics that may become unavailable."}}},
           {"cancel", "Cancels all reassignments, and removes the balancer's throttles.", {server, config, json}}},
      .script = {.connection_may_precede_command = true},
      .native = {
          .changes_cluster = without("status can-stop --dry-run"),
          .takes_address = without("--from"),
          .examples = {{"Show the load of each broker", "castellan balance status"},
                       {"Balance the cluster at 50 MB per second, for at most ten minutes",
                        "castellan balance rebalance --throttle 50MB --timeout 10m"},
                       {"Show the moves that would empty broker 3", "castellan balance drain --brokers 3 --dry-run"},
                       {"Check whether broker 3 can stop safely", "castellan balance can-stop --brokers 3"}}}};
}

int run_balance(Parsed& parsed, Environment& environment) {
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
