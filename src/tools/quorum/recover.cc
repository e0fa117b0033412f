// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/quorum/recover.h"

#include <filesystem>

#include "tools/directory_spelling.h"
#include "tools/input_file.h"
#include "tools/quorum/reachable_leader.h"
#include "common/config/server_config.h"
#include "auth/java_compat/providers.h"
#include "log/directory/directory.h"
#include "server/node/listeners/host_names.h"
#include "metadata/quorum/drop_metadata.h"
#include "metadata/quorum/drop_plan.h"
#include "metadata/quorum/dropped_epochs.h"
#include "metadata/quorum/metadata_directory.h"
#include "metadata/quorum/recover.h"

namespace castellan::cli {
namespace {

Result<config::ServerConfig> read_config(const std::string& file, const io::FileSystem& files) {
  if (!files.exists(file)) return fail(ErrorCode::INVALID_CONFIG, "{} does not exist", file);
  TRY(const auto properties, read_properties(file, files));
  auto server = config::ServerConfig::parse(java_compat::resolve_providers_leniently(properties));
  if (!server) return unexpected(server.error().with_context(file));
  settle_directory_names(*server, files);
  return server;
}

// All of the node's directories: it must be down as a whole.
Result<std::vector<std::unique_ptr<io::FileLock>>> lock_node(const config::ServerConfig& server, io::FileSystem& files) {
  std::vector<std::unique_ptr<io::FileLock>> locks;
  for (const std::string& directory : server.all_directories()) {
    const bool metadata = directory == server.metadata_log_dir;
    if (!files.is_directory(directory)) {
      if (metadata) return fail(ErrorCode::INVALID_CONFIG, "the metadata directory {} does not exist", directory);
      continue;
    }
    TRY(auto lock, log::lock_directory(files, directory));
    locks.push_back(std::move(lock));
  }
  return locks;
}

std::string upper_case(std::string text) {
  for (char& c : text) c = static_cast<char>(c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c);
  return text;
}

// What the node tells others: an empty host is this machine.
raft::Endpoints controller_endpoints(const config::ServerConfig& server) {
  raft::Endpoints endpoints;
  for (const auto& listener : server.advertised_controller_listeners) {
    endpoints[listener.name] = {listener.host.empty() ? node::own_host_name() : listener.host, listener.port};
  }
  return endpoints;
}

raft::VoterSet static_voters(const config::ServerConfig& server) {
  std::vector<raft::Voter> voters;
  const std::string listener = upper_case(server.controller_listener_names.front());
  for (const auto& [id, address] : server.static_voters) {
    voters.push_back({.key = {.id = id, .directory = {}}, .endpoints = {{listener, {address.host, address.port}}}, .kraft_version = {}});
  }
  return raft::VoterSet(voters);
}

// Every address at which somebody of this quorum may answer.
std::vector<io::Endpoint> quorum_addresses(const config::ServerConfig& server, const raft::VoterSet& voters) {
  std::vector<io::Endpoint> addresses;
  for (const auto& [id, voter] : voters) {
    for (const auto& [name, endpoint] : voter.endpoints) addresses.push_back({endpoint.host, endpoint.port});
  }
  for (const auto& [id, address] : server.static_voters) addresses.push_back({address.host, address.port});
  for (const auto& address : server.bootstrap_servers) addresses.push_back({address.host, address.port});
  return addresses;
}

std::vector<std::string> partition_directories(const config::ServerConfig& server) { return server.is_broker ? server.log_dirs : std::vector<std::string>{}; }

// Under any spelling: the tool holds that lock already, and must not move the files that it copies.
bool is_own_log(const config::ServerConfig& server, const std::string& path) {
  std::error_code missing;
  return path == server.metadata_log_dir || std::filesystem::equivalent(path, server.metadata_log_dir, missing) ||
         std::filesystem::equivalent(path, io::join(server.metadata_log_dir, quorum::metadata_folder_name), missing);
}

}  // namespace

Result<std::string> recover_quorum(const std::string& config_file, RecoverMode mode, const RecoverFlags& flags, Environment& environment) {
  TRY(const auto server, read_config(config_file, environment.files));
  if (!server.is_controller) return fail(ErrorCode::INVALID_CONFIG, "{}: process.roles does not name the controller role: only a controller can be a voter", config_file);
  TRY(const auto locks, lock_node(server, environment.files));
  quorum::RecoveryOptions options{.node = server.node_id, .listeners = controller_endpoints(server), .static_voters = static_voters(server),
                                  .server = std::make_shared<const config::ServerConfig>(server), .truncates_at_damage = flags.truncates_at_damage,
                                  .gives_up_changes = flags.gives_up_changes, .keeps_isr = flags.keeps_isr, .log_dirs = partition_directories(server)};
  std::unique_ptr<io::FileLock> source_lock;
  if (flags.from) {
    const bool is_own = is_own_log(server, *flags.from);
    if (!is_own) {
      TRY(source_lock, lock_stored_log(environment.files, *flags.from));
    }
    TRY(options.source, quorum::survey_log(environment.files, is_own ? server.metadata_log_dir : *flags.from));
  }
  TRY(const auto plan, quorum::plan_recovery(environment.files, server.metadata_log_dir, options));
  if (const auto leader = find_reachable_leader(quorum_addresses(server, plan.voters_before))) {
    return fail(ErrorCode::INVALID_REQUEST,
                "node {} at {}:{} leads the quorum: nothing is to be recovered. Voters are changed through it with add-controller and remove-controller; a quorum that "
                "shall be given up has to be stopped first",
                leader->id, leader->address.host, leader->address.port);
  }
  std::string text = plan.text();
  if (mode == RecoverMode::dry_run) return text + "DRY RUN: nothing was changed.\n";
  if (mode == RecoverMode::show) {
    environment.out << text;
    return fail(ErrorCode::INVALID_REQUEST, "Nothing was changed. Run again with --yes to do this, when every other voter is down and stays down");
  }
  environment.out << text;
  TRY(const std::string copies, quorum::recover(environment.files, plan, environment.clock.wall()));
  return fmt::format(
                    "Recovered: node {} is the only voter. What was changed is kept in {}.\n"
                    "Start it, and make the brokers' controller.quorum.bootstrap.servers name its address. Start the other controllers one at a time, and add "
                    "each with add-controller.\n",
                    server.node_id, copies);
}

Result<std::string> drop_node_metadata(const std::string& config_file, RecoverMode mode, std::optional<int64_t> from_offset, bool gives_up_changes, Environment& environment) {
  TRY(const auto server, read_config(config_file, environment.files));
  TRY(const auto locks, lock_node(server, environment.files));
  TRY(const auto survey, quorum::survey_directory(environment.files, server.metadata_log_dir));
  TRY_VOID(quorum::check_may_drop(survey, static_voters(server), server.bootstrap_servers.size() > 1));
  const auto log_dirs = partition_directories(server);
  const auto from = from_offset.transform([](int64_t offset) { return Offset{offset}; });
  TRY(const auto plan, quorum::plan_drop(environment.files, survey, {.from = from, .log_dirs = log_dirs, .gives_up_changes = gives_up_changes}));
  const std::string dropped = from_offset ? fmt::format("its records from offset {} on", *from_offset) : "this log and its snapshots";
  const std::string text = fmt::format("If the quorum lacks changes that you need, rebuild it from this log instead: doc/operations/runbooks/lost-quorum.md\n"
                                       "The metadata log in {} ends at offset {} in epoch {}.\n"
                                       "Node {} gives up {}, and fetches the leader's at its next start.{}\n{}",
                                       survey.folder, survey.end.offset, survey.end.epoch, server.node_id, dropped,
                                       plan.strays.empty() ? " This command changes no partition. The next start makes strays of those that the leader does not know." : "", plan.text());
  if (mode == RecoverMode::dry_run) return text + "DRY RUN: nothing was changed.\n";
  if (mode == RecoverMode::show) {
    environment.out << text;
    return fail(ErrorCode::INVALID_REQUEST, "Nothing was changed. Run again with --yes to do this{}", from_offset ? "" : ", while the quorum has a leader without this node");
  }
  // First, because a node without the dropped records would start, and name no command.
  TRY_VOID(quorum::set_folders_aside(environment.files, log_dirs, plan.strays, environment.clock.wall()));
  TRY(const std::string copy, from_offset ? quorum::drop_metadata_tail(environment.files, survey, server.is_controller, Offset{*from_offset}, environment.clock.wall())
                                          : quorum::drop_metadata(environment.files, survey, server.is_controller));
  return text + fmt::format("The files are kept in {}. Start the node.\n", copy);
}

}  // namespace castellan::cli
