// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/storage/adopt.h"

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <ostream>

#include "log/directory/directory.h"
#include "log/journal/reader.h"
#include "replica/manager/directories/adoption.h"
#include "server/node/metadata_location.h"
#include "tools/doctor/stored_metadata.h"

namespace castellan::cli {
namespace {

constexpr int exit_undecided = 2;

// Refuses a directory whose disk is not mounted, because that disk may have a folder of the partition.
Result<void> check_directory_for_adoption(const io::FileSystem& files, const std::string& directory, NodeId node) {
  TRY(const auto properties, log::read_meta_properties(files, directory));
  if (!properties) {
    return fail(ErrorCode::INVALID_CONFIG,
                "{} is missing or not formatted. Mount its disk, or remove it from log.dirs if the disk is lost",
                directory);
  }
  if (properties->node_id && *properties->node_id != node.value) {
    return fail(ErrorCode::INVALID_CONFIG, "{} belongs to node {}, but node.id is {}", directory, *properties->node_id,
                node);
  }
  struct stat identity{};
  const bool has_owner = ::stat(io::join(directory, log::meta_properties_name).c_str(), &identity) == 0;
  if (has_owner && ::geteuid() == 0 && identity.st_uid != 0) {
    return fail(ErrorCode::INVALID_REQUEST,
                "{} belongs to user {}, who could not use the files of root. Run this command as that user", directory,
                identity.st_uid);
  }
  return {};
}

// Returns the path as log.dirs spells it. A bare name may be in any log directory.
Result<std::string> locate_stray(const io::FileSystem& files, const std::vector<std::string>& log_dirs,
                                 std::string given) {
  while (given.size() > 1 && given.ends_with('/')) given.pop_back();
  const std::string name = io::base_name(given);
  const auto folder = log::parse_folder_name(name);
  if (!folder || folder->kind != log::FolderKind::stray)
    return fail(ErrorCode::INVALID_REQUEST, "{} is not a stray. Name one like LOG_DIR/orders-0.HEX-stray", given);
  std::vector<std::string> paths;
  for (const std::string& directory : log_dirs) {
    std::error_code ignored;
    const std::string path = io::join(directory, name);
    const bool is_meant = given.contains('/')
                              ? given == path || std::filesystem::equivalent(io::parent(given), directory, ignored)
                              : files.exists(path);
    if (is_meant && !std::ranges::contains(paths, path)) paths.push_back(path);
  }
  if (paths.size() == 1) return paths.front();
  if (!paths.empty())
    return fail(ErrorCode::INVALID_REQUEST, "{} exist. Give the path of one", fmt::join(paths, " and "));
  // An interrupted run may have renamed it.
  for (const std::string& directory : log_dirs) {
    if (!given.contains('/') && files.exists(io::join(directory, log::folder_name(folder->partition))))
      return io::join(directory, name);
  }
  return fail(ErrorCode::INVALID_REQUEST, "{} is in none of the node's log directories: {}", given,
              fmt::join(log_dirs, ", "));
}

Result<store::AdoptionPlan> plan_request(const config::ServerConfig& server, const AdoptRequest& request,
                                         io::FileSystem& files) {
  const doctor::StoredMetadata stored = doctor::read_stored_metadata(files, server.metadata_log_dir);
  if (!stored.unreadable.empty() || !stored.corruption.empty()) {
    return fail(ErrorCode::KAFKA_STORAGE_ERROR,
                "the node's metadata cannot be read: {}. castellan doctor names the remedy",
                stored.unreadable.empty() ? stored.corruption.front() : stored.unreadable);
  }
  const store::StoppedNode node{server.log_dirs, server.node_id, stored.has_records ? &stored.image.topics : nullptr};
  if (request.strays.empty()) return store::plan_adoption_of_all(files, node);
  std::vector<std::string> paths;
  for (const std::string& given : request.strays) {
    TRY(std::string path, locate_stray(files, server.log_dirs, given));
    if (!std::ranges::contains(paths, path)) paths.push_back(std::move(path));
  }
  return store::plan_adoption(files, node, paths);
}

// A start would give the entries of a displaced folder to the stray that has taken its place.
Result<void> check_no_journal_entries(io::FileSystem& files, const std::vector<std::string>& log_dirs,
                                      const store::AdoptionPlan& plan) {
  for (const std::string& directory : log_dirs) {
    TRY(const log::StoredJournal journal, log::read_journal(files, directory));
    for (const auto& adoption : plan.adoptions) {
      if (adoption.displaced.empty() || !adoption.topic ||
          journal.index.places({*adoption.topic, adoption.name.partition}).empty())
        continue;
      return fail(ErrorCode::INVALID_REQUEST,
                  "the journal of {} has the last records of {}. Start the broker, stop it with SIGTERM, and repeat "
                  "this command",
                  directory, adoption.name.text());
    }
  }
  return {};
}

void print_adoptions(const store::AdoptionPlan& plan, bool is_dry_run, std::ostream& out) {
  for (const auto& adoption : plan.adoptions) {
    if (is_dry_run) {
      for (const std::string& folder : adoption.displaced) out << fmt::format("Would set {} aside.\n", folder);
    }
    out << fmt::format("{} {} as {}.\n", is_dry_run ? "Would adopt" : "Adopted", adoption.stray, adoption.name.text());
    if (adoption.is_unassigned)
      out << "  The node's metadata has no such replica on this node, so a start may set it aside again.\n";
  }
  for (const auto& skipped : plan.skipped) out << fmt::format("Skipped {}: {}.\n", skipped.stray, skipped.reason);
  if (is_dry_run || plan.adoptions.empty()) out << "Nothing was changed.\n";
}

}  // namespace

Result<int> adopt_strays(const config::ServerConfig& server, const AdoptRequest& request, Environment& environment) {
  io::FileSystem& files = environment.files;
  if (!server.is_broker)
    return fail(ErrorCode::INVALID_CONFIG, "node {} is not a broker, so it has no partitions", server.node_id);
  if (const auto found = node::find_misplaced_metadata_log(files, server))
    return fail(ErrorCode::INVALID_CONFIG, "{}. {}", found->problem, found->remedy);
  std::vector<std::unique_ptr<io::FileLock>> locks;
  for (const std::string& directory : server.all_directories()) {
    TRY_VOID(check_directory_for_adoption(files, directory, server.node_id));
    auto lock = log::lock_directory(files, directory);
    if (!lock) return unexpected(lock.error().with_context("adopt needs a stopped node"));
    locks.push_back(std::move(*lock));
  }
  TRY(const store::AdoptionPlan plan, plan_request(server, request, files));
  TRY_VOID(check_no_journal_entries(files, server.log_dirs, plan));
  if (!request.is_dry_run) {
    Prng prng(environment.entropy.next());
    const auto displaced = store::adopt(files, plan, prng);
    if (!displaced)
      return unexpected(displaced.error().with_context("the adoption is incomplete; repeat it when this is corrected"));
    for (const auto& [path, stray] : *displaced) environment.out << fmt::format("Set {} aside as {}.\n", path, stray);
  }
  print_adoptions(plan, request.is_dry_run, environment.out);
  if (std::ranges::none_of(plan.skipped, &store::AdoptionPlan::Skipped::needs_decision)) return 0;
  return end_with(exit_undecided,
                  "Some of the skipped strays may have a partition's only records. Choose among them, and name each in "
                  "the place of --all: see doc/operations/runbooks/stray-replicas.md\n",
                  environment);
}

}  // namespace castellan::cli
