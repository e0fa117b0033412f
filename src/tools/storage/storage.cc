// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-storage.sh: info, format, version-mapping, feature-dependencies, random-uuid. Output forms and exit codes are Kafka's, since scripts read
// them; a refusal is one line on standard error where Kafka often prints a stack trace. Only `castellan storage` has adopt.

#include <ostream>

#include "tools/arguments/parsed.h"
#include "tools/directory_spelling.h"
#include "tools/feature_lookup.h"
#include "tools/input_file.h"
#include "tools/storage/adopt.h"
#include "tools/storage/aliases.h"
#include "tools/storage/format.h"
#include "tools/storage/info.h"
#include "tools/terminal.h"
#include "tools/tools.h"
#include "common/config/server_config.h"
#include "auth/java_compat/providers.h"

namespace castellan::cli {
namespace {

Result<config::ServerConfig> read_server_config(const std::string& path, Environment& environment) {
  TRY(auto properties, read_properties(path, environment.files));
  auto server = config::ServerConfig::parse(java_compat::resolve_providers_leniently(properties));
  if (!server) return unexpected(server.error().with_context(path));
  for (const std::string& warning : server->warnings) environment.err << "WARN " << path << ": " << warning << "\n";
  settle_directory_names(*server, environment.files);
  return server;
}

Result<InitialVoters> standalone_voters(const config::ServerConfig& server, io::Entropy& entropy) {
  if (!server.is_controller) return fail(ErrorCode::INVALID_CONFIG, "You can only use --standalone on a controller.");
  const config::Listener& listener = server.advertised_controller_listeners.front();
  InitialVoter voter{.host = listener.host.empty() ? "localhost" : java_host_text(listener.host), .port = listener.port, .directory_id = DirectoryId(random_uuid(entropy))};
  return InitialVoters{{server.node_id, std::move(voter)}};
}

Result<void> format(const Parsed& parsed, Environment& environment) {
  TRY(auto server, read_server_config(*parsed.find("config"), environment));
  const bool static_quorum = !server.static_voters.empty();
  FormatRequest request;
  const bool unstable = server.values.boolean("unstable.feature.versions.enable");
  TRY(const auto release_version, release_version_of(parsed, unstable));
  TRY(request.features, choose_features({.release_version = release_version,
                                         .features = parsed.values("feature"),
                                         .dynamic_quorum = !static_quorum,
                                         .unstable_versions_enabled = unstable}));
  const bool initial_controllers = parsed.has("initial-controllers") || parsed.has("controller-quorum-voters");
  if (static_quorum && (initial_controllers || parsed.has("standalone"))) {
    return fail(ErrorCode::INVALID_CONFIG, "You cannot specify controller.quorum.voters and format the node with --initial-controllers or --standalone. If you want to use "
                "dynamic quorum, please remove controller.quorum.voters and specify controller.quorum.bootstrap.servers instead.");
  }
  if (initial_controllers) {
    TRY(request.initial_voters, initial_voters_of(parsed));
  } else if (parsed.has("standalone")) {
    TRY(request.initial_voters, standalone_voters(server, environment.entropy));
  } else if (!static_quorum && server.is_controller && !parsed.has("no-initial-controllers")) {
    return fail(ErrorCode::INVALID_CONFIG, "Because controller.quorum.voters is not set on this controller, you must specify one of the following: --standalone, "
                "--initial-controllers, or --no-initial-controllers.");
  }
  request.cluster_id = *parsed.find("cluster-id");
  request.node_id = server.node_id;
  request.directories = server.all_directories();
  request.metadata_directory = server.metadata_log_dir;
  request.is_controller = server.is_controller;
  request.controller_listener_name = server.controller_listener_names.front();
  for (char& c : request.controller_listener_name) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c;
  request.scram = parsed.values("add-scram");
  request.ignore_formatted = parsed.has("ignore-formatted");
  return format_storage(request, environment);
}

Result<int> adopt(const Parsed& parsed, Environment& environment) {
  on_interrupt_say("The same command completes the adoption.");
  TRY(const auto server, read_server_config(*parsed.find("config"), environment));
  return adopt_strays(server, {parsed.positionals, parsed.has("dry-run")}, environment);
}

}  // namespace

ToolSpec storage_spec() {
  const Option config{.name = "--config", .short_name = "-c", .value = "CONFIG", .required = true, .help = "The node's configuration file."};
  const int voters = 1;
  std::vector<Command> commands =
      {{"info", "Shows the state of the node's log directories.", {config, json_option}},
       {"format",
        "Formats the node's log directories.",
        {config,
         {.name = "--cluster-id", .short_name = "-t", .value = "CLUSTER_ID", .required = true, .help = "The cluster id. All nodes of a cluster need the same id."},
         {.name = "--add-scram", .short_name = "-S", .value = "ADD_SCRAM", .repeated = true, .help = "An initial SCRAM credential, such as 'SCRAM-SHA-256=[name=alice,password=alice-secret]'."},
         {.name = "--ignore-formatted", .short_name = "-g", .help = "Skips directories that are already formatted, instead of failing."},
         {.name = "--release-version", .short_name = "-r", .value = "RELEASE_VERSION", .help = "The release that sets the initial feature levels. Minimum: 3.3-IV3. Default: 4.4-IV2."},
         {.name = "--feature", .short_name = "-f", .value = "FEATURE", .repeated = true, .help = "The initial level of one feature, as feature=level."},
         {.name = "--standalone", .short_name = "-s", .exclusive_group = voters, .help = "Makes this controller the only voter of a dynamic quorum."},
         {.name = "--no-initial-controllers", .short_name = "-N", .exclusive_group = voters, .help = "Formats a node that will join an existing dynamic quorum."},
         {.name = "--initial-controllers", .short_name = "-I", .value = "INITIAL_CONTROLLERS", .exclusive_group = voters, .help = "The initial voters of a dynamic quorum, each as id@host:port:directory-id. random-uuid makes a directory id. Give the same list on every node."},
         {.name = "--metadata-version", .value = "METADATA_VERSION", .help = "The same as --release-version. Also accepts the number of a level.", .is_alias = true},
         {.name = "--release-software", .value = "RELEASE_SOFTWARE", .help = "The same as --release-version.", .is_alias = true},
         {.name = "--controller-quorum-voters", .value = "CONTROLLER_QUORUM_VOTERS", .help = "The same as --initial-controllers, but the directory ids are optional.", .is_alias = true}}},
       {"version-mapping",
        "Shows the feature levels of a release.",
        {{.name = "--release-version", .short_name = "-r", .value = "RELEASE_VERSION", .help = "The release to show. Minimum: 3.3-IV3. Default: 4.4-IV2."}}},
       {"feature-dependencies",
        "Shows which other feature levels a feature level requires.",
        {{.name = "--feature", .short_name = "-f", .value = "FEATURE", .required = true, .repeated = true, .help = "A feature and its level, as feature=level."}}},
       {"random-uuid", "Prints a random UUID, for use as a cluster id or directory id.", {}}};
    commands.push_back(
        {.name = "adopt",
         .help = "Makes stray folders the replicas of a stopped broker again. A folder in their way becomes a stray.",
         .options = {config,
                     {.name = "--all", .help = "Adopts each stray that is the only one for a replica without records."},
                     {.name = "--dry-run", .help = "Shows what would happen, and changes nothing."}},
         .positional = "STRAY",
         .positional_help = "A folder such as /var/lib/kafka/orders-0.HEX-stray. Give one or more, or --all.",
         .instead_of_positional = "--all", .is_own = true});
  return {.program = "kafka-storage", .purpose = "Formats and inspects the log directories of a node.", .commands = std::move(commands), .native = {.examples =
           {{"Format the only node of a new cluster",
             "castellan storage format -c server.properties --standalone -t \"$(castellan storage random-uuid)\""},
            {"Show the state of a node's directories", "castellan storage info -c server.properties"},
            {"Show which strays of a stopped broker would become its replicas again",
             "castellan storage adopt -c server.properties --all --dry-run"},
            {"Adopt them, after a start with the wrong metadata log",
             "castellan storage adopt -c server.properties --all"}}}};
}

int run_storage(Parsed& parsed, Environment& environment) {
  on_interrupt_say("Directories that are formatted stay so; format --ignore-formatted does the rest.");
  Result<void> done;
  if (parsed.command == "info") {
    auto server = read_server_config(*parsed.find("config"), environment);
    if (server) return print_storage_info(server->all_directories(), environment, parsed.has("json"));
    done = unexpected(server.error());
  } else if (parsed.command == "format") {
    done = format(parsed, environment);
  } else if (parsed.command == "adopt") {
    const auto exit_code = adopt(parsed, environment);
    if (exit_code) return *exit_code;
    done = unexpected(exit_code.error());
  } else if (parsed.command == "version-mapping") {
    done = print_version_mapping(parsed.find("release-version"), environment.out);
  } else if (parsed.command == "feature-dependencies") {
    done = print_feature_dependencies(parsed.values("feature"), environment.out);
  } else {
    environment.out << random_uuid(environment.entropy).text() << "\n";
  }
  return end_with(done, environment);
}

}  // namespace castellan::cli
