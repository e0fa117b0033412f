// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-metadata-quorum: what the quorum of controllers looks like, and changes of its voters (KIP-595, KIP-853). tools.md section 4.

#include <algorithm>
#include <ostream>
#include <thread>

#include "common/base/parse_number.h"
#include "tools/admin_connection.h"
#include "tools/arguments/parsed.h"
#include "tools/quorum/describe.h"
#include "tools/quorum/new_controller.h"
#include "tools/quorum/quorum_state.h"
#include "tools/quorum/recover.h"
#include "tools/quorum/voter_commands.h"
#include "tools/terminal.h"
#include "tools/tools.h"
#include "client/cluster.h"
#include "common/config/table.h"
#include "protocol/wire/messages/add_raft_voter_request.h"
#include "protocol/wire/messages/add_raft_voter_response.h"
#include "protocol/wire/messages/describe_cluster_request.h"
#include "protocol/wire/messages/describe_cluster_response.h"
#include "protocol/wire/messages/describe_quorum_request.h"
#include "protocol/wire/messages/remove_raft_voter_request.h"
#include "protocol/wire/messages/remove_raft_voter_response.h"
#include "protocol/wire/messages/unregister_controller_request.h"
#include "protocol/wire/messages/unregister_controller_response.h"

namespace castellan::cli {

namespace {


// Between two attempts at a voter change that cannot be made yet. Apache Kafka's retry.backoff.ms.
constexpr std::chrono::milliseconds change_pause{100};

Result<bool> is_voter(client::Cluster& cluster, int32_t id, Uuid directory) {
  TRY(const auto quorum, describe_quorum(cluster));
  for (const auto& topic : quorum.topics) {
    for (const auto& partition : topic.partitions) {
      for (const auto& voter : partition.current_voters) {
        if (voter.replica_id == id && voter.replica_directory_id == directory) return true;
      }
    }
  }
  return false;
}

// Asks again while the quorum says that now is not the time, as Apache Kafka's tool does: a leader that was just elected, another change,
// an observer that has not caught up. A change that was not confirmed in time may have come about nevertheless; then it is no error that
// the next attempt finds it done.
template <class Response, class Request>
Result<void> change_voters(client::Cluster& cluster, const Request& request, bool adds) {
  const auto deadline = client::Deadline::in(cluster.timeout());
  for (bool doubtful = false;; doubtful = true) {
    TRY(const auto response, cluster.ask<Response>(request, 0, top_error<Response>));
    const ErrorCode error = top_error(response);
    if (error == ErrorCode::REQUEST_TIMED_OUT && !deadline.over()) {
      std::this_thread::sleep_for(change_pause);
      continue;
    }
    if (doubtful && error == (adds ? ErrorCode::DUPLICATE_VOTER : ErrorCode::VOTER_NOT_FOUND)) {
      TRY(const bool there, is_voter(cluster, request.voter_id, request.voter_directory_id));
      if (there == adds) return {};
    }
    return succeeded(response);
  }
}

Result<std::string> describe(client::Cluster& cluster, const Parsed& parsed, bool controllers, Environment& environment) {
  const auto refuse = [](std::string_view words) { return fail(ErrorCode::INVALID_REQUEST, "{}", words); };
  if (parsed.has("status") && parsed.has("replication")) return refuse("Only one of --status or --replication should be specified with describe sub-command");
  if (!parsed.has("status") && !parsed.has("replication")) return refuse("One of --status or --replication must be specified with describe sub-command");
  if (parsed.has("replication") && !parsed.has("json")) {
    TRY(const auto quorum, describe_quorum(cluster));
    return quorum_replication(quorum, parsed.has("human-readable") ? std::optional(environment.clock.wall()) : std::nullopt);
  }
  if (parsed.has("human-readable")) return refuse("The option --human-readable is only supported along with --replication");
  wire::DescribeClusterRequest request;
  if (controllers) request.endpoint_type = 2;
  TRY(const auto described, cluster.ask<wire::DescribeClusterResponse>(request, controllers ? int16_t{1} : int16_t{0}, top_error<wire::DescribeClusterResponse>));
  TRY_VOID(succeeded(described));
  TRY(const auto quorum, describe_quorum(cluster));
  return (parsed.has("json") ? quorum_json : quorum_status)(described.cluster_id, quorum);
}

Result<std::string> add_controller(client::Cluster& cluster, const Parsed& parsed, const std::optional<config::ConfigMap>& properties, Environment& environment) {
  if (!properties) return fail(ErrorCode::INVALID_REQUEST, "You must supply the configuration file of the controller you are adding when using add-controller.");
  TRY(const auto controller, read_new_controller(*properties, environment.files));
  if (!parsed.has("dry-run")) {
    wire::AddRaftVoterRequest request;
    request.cluster_id.reset();  // any
    request.timeout_ms = 60'000;
    request.voter_id = controller.id;
    request.voter_directory_id = controller.directory_id;
    for (const auto& listener : controller.listeners) {
      auto& to = request.listeners.emplace_back();
      to.name = listener.name;
      to.host = listener.host;
      to.port = listener.port;
    }
    TRY_VOID(change_voters<wire::AddRaftVoterResponse>(cluster, request, true));
  }
  return fmt::format("{} controller {} with directory id {} and endpoints: {}\n", parsed.has("dry-run") ? "DRY RUN of adding" : "Added", controller.id,
                     controller.directory_id, endpoints_text(controller.listeners));
}

Result<std::string> remove_controller(client::Cluster& cluster, const Parsed& parsed) {
  const std::string id_text = *parsed.find("controller-id");
  const auto id = parse_number<int32_t>(id_text);
  if (!id) return fail(ErrorCode::INVALID_REQUEST, "could not convert '{}' to an integer", id_text);
  if (*id < 0) return fail(ErrorCode::INVALID_REQUEST, "Invalid negative --controller-id: {}", *id);
  const std::string directory_text = *parsed.find("controller-directory-id");
  const auto directory_id = Uuid::parse(directory_text);
  if (!directory_id) return fail(ErrorCode::INVALID_REQUEST, "Failed to parse --controller-directory-id: {} is not the text of a UUID", directory_text);

  const bool dry_run = parsed.has("dry-run");
  if (dry_run && parsed.reporter->is_native()) {
    TRY(const bool is_known, is_voter(cluster, *id, *directory_id));
    if (!is_known) return fail(ErrorCode::VOTER_NOT_FOUND, "There is no voter {0} with directory id {1}. 'castellan quorum remove {0}' finds that id itself.", *id, *directory_id);
  }
  const auto way_out = [&](const Error& why) {
    return fail(why, "{}\nWhen the controller is no voter any more, use `kafka-cluster.sh unregister-controller --id {}` to unregister it.", why.message, *id);
  };
  if (!dry_run) {
    wire::RemoveRaftVoterRequest request;
    request.cluster_id.reset();
    request.voter_id = *id;
    request.voter_directory_id = *directory_id;
    if (auto removed = change_voters<wire::RemoveRaftVoterResponse>(cluster, request, false); !removed) {
      const bool no_voter = removed.error().code == ErrorCode::UNSUPPORTED_VERSION || removed.error().code == ErrorCode::VOTER_NOT_FOUND;
      if (parsed.has("unregister") && no_voter) return way_out(removed.error());
      return unexpected(removed.error());
    }
  }
  std::string text = fmt::format("{} KRaft controller {} with directory id {}\n", dry_run ? "DRY RUN of removing" : "Removed", *id, *directory_id);
  if (!parsed.has("unregister")) return text;
  if (!dry_run) {
    wire::UnregisterControllerRequest request;
    request.controller_id = *id;
    auto response = cluster.ask<wire::UnregisterControllerResponse>(request, 0, top_error<wire::UnregisterControllerResponse>);
    auto unregistered = response ? succeeded(*response) : unexpected(response.error());
    if (!unregistered) return way_out(fail(unregistered.error(), "{}{}", text, unregistered.error().message).error());
  }
  return text + fmt::format("{} KRaft controller {}\n", dry_run ? "DRY RUN of unregistering" : "Unregistered", *id);
}

Result<std::string> run_quorum_command(const Parsed& parsed, Environment& environment) {
  TRY(const AdminConnection connection, read_connection(parsed, "kafka-metadata-quorum", environment.files));
  client::Cluster cluster(connection.options);
  if (is_voter_command(parsed.command)) {
    TRY_VOID(run_voter_command(parsed, connection, environment));
    return "";
  }
  if (parsed.command == "describe") return describe(cluster, parsed, connection.options.controllers, environment);
  if (parsed.command == "add-controller") return add_controller(cluster, parsed, connection.properties, environment);
  return remove_controller(cluster, parsed);
}

}  // namespace

ToolSpec quorum_spec() {
  ToolSpec spec{.program = "kafka-metadata-quorum", .purpose = "Shows the state of the controller quorum, changes its voters, and recovers it.", .commands = {{"describe", "Shows the quorum's status or its replication progress.",
            with_connection({{.name = "--status", .help = "Shows the leader, the voters and the observers."},
                             {.name = "--replication", .help = "Shows the log end offset and the lag of each replica."},
                             {.name = "--human-readable", .help = "With --replication, shows how long ago each time was."}, json_option})},
           {"add-controller", "Adds a controller to the voters. --command-config names that controller's configuration file.",
            with_connection({{.name = "--dry-run", .help = "Shows the planned change, and changes nothing."}})},
           {"remove-controller", "Removes a controller from the voters.",
            with_connection({{.name = "--controller-id", .short_name = "-i", .value = "CONTROLLER_ID", .required = true, .help = "The id of the controller to remove."},
                             {.name = "--controller-directory-id", .short_name = "-d", .value = "CONTROLLER_DIRECTORY_ID", .required = true, .help = "The directory ID of the controller to remove."},
                             {.name = "--dry-run", .help = "Shows the planned change, and changes nothing."},
                             {.name = "--unregister", .help = "Also unregisters the controller."}})},
           {"recover", "Makes a stopped controller the only voter of a quorum that has lost its majority or its metadata.",
            {{.name = "--config", .short_name = "-c", .value = "CONFIG", .required = true, .help = "The controller's configuration file. Its address becomes the only address of the quorum."},
             {.name = "--from", .value = "FROM", .help = "Rebuilds the quorum from the metadata log in this directory, which may be a broker's or a copy."},
             {.name = "--give-up-changes", .help = "With --from, gives up the changes that only this controller has."},
             {.name = "--keep-isr", .help = "Keeps the leaders and ISRs of the log. For brokers of Apache Kafka, which cannot report their logs."},
             {.name = "--truncate-at-damage", .help = "Discards the metadata from the first corrupt record on. Keeps copies of the files."},
             {.name = "--dry-run", .exclusive_group = 1, .help = "Shows the planned change, and changes nothing."},
             {.name = "--yes", .exclusive_group = 1, .help = "Applies the recovery."}}},
           {"drop-metadata", "Makes a stopped node give up its metadata log, so that it fetches the leader's. Keeps a copy.",
            {{.name = "--config", .short_name = "-c", .value = "CONFIG", .required = true, .help = "The node's configuration file."},
             {.name = "--from-offset", .value = "FROM_OFFSET", .type = Option::Type::int64, .help = "Gives up only the records from this offset on, which the node's message names."},
             {.name = "--give-up-changes", .help = "Accepts that records are no longer served, and stay only in strays."},
             {.name = "--dry-run", .exclusive_group = 1, .help = "Shows the planned change, and changes nothing."},
             {.name = "--yes", .exclusive_group = 1, .help = "Moves the metadata log and its snapshots aside."}}},
           {"compare", "Shows which of several stopped nodes has the longest metadata log.", {}, "DIR", "The metadata log directory of a stopped controller or broker, or a copy."}}, .script = {.connection_may_precede_command = true}, 
      // The --command-config of add-controller is the configuration of the new controller.
.native = {.changes_cluster = without("describe --dry-run"), .takes_client_file = without("add-controller"), .examples = {{"Show the leader and the voters", "castellan quorum describe --status"},
                    {"Show the lag of each replica of the metadata log", "castellan quorum describe --replication"},
                    {"Check that voter 1 can be replaced, after its node was started with a new disk", "castellan quorum replace 1 --dry-run"},
                    {"Make voter 1 the leader", "castellan quorum transfer-leadership 1"}}}};
  spec.commands.insert_range(spec.commands.begin() + 1, voter_commands());
  return spec;
}

int run_quorum(Parsed& parsed, Environment& environment) {
  on_interrupt_say("A change that has begun is not undone; describe --status shows the voters.");
  if (parsed.command == "compare") return end_with(compare_directories(parsed.positionals, environment), environment);
  if (parsed.command == "recover" || parsed.command == "drop-metadata") {
    const auto mode = parsed.has("yes") ? RecoverMode::yes : parsed.has("dry-run") ? RecoverMode::dry_run : RecoverMode::show;
    const auto from_offset = parsed.find("from-offset").transform([](const std::string& text) { return parse_number<int64_t>(text).value_or(-1); });
    if (parsed.command == "drop-metadata") return end_with(drop_node_metadata(*parsed.find("config"), mode, from_offset, parsed.has("give-up-changes"), environment), environment);
    const RecoverFlags flags{.from = parsed.find("from"), .truncates_at_damage = parsed.has("truncate-at-damage"),
                             .gives_up_changes = parsed.has("give-up-changes"), .keeps_isr = parsed.has("keep-isr")};
    return end_with(recover_quorum(*parsed.find("config"), mode, flags, environment), environment);
  }
  if (!parsed.has("bootstrap-server") && !parsed.has("bootstrap-controller"))
    return end_with(1, "kafka-metadata-quorum: error: one of the arguments --bootstrap-server --bootstrap-controller is required\n", environment);
  return end_with(run_quorum_command(parsed, environment), environment);
}

}  // namespace castellan::cli
