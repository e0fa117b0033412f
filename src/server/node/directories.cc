// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/directories.h"

#include <filesystem>
#include <map>
#include <optional>

#include "common/base/prng.h"
#include "log/directory/directory.h"
#include "log/directory/meta_properties.h"
#include "server/node/lost_identity.h"
#include "server/node/metadata_location.h"

namespace castellan::node {

namespace {

constexpr std::string_view format_it = "format it with castellan storage format -c FILE -t CLUSTER_ID. Add --no-initial-controllers if it replaces a lost disk";
constexpr std::string_view format_added = "when it was added to log.dirs, format it with kafka-storage format --ignore-formatted; when a disk is to be there, mount it";

struct Seen {
  std::string path;
  std::optional<log::MetaProperties> properties;
};

// What all directories of a node have in common, and what each has for itself.
struct Identities {
  std::string cluster_id;
  std::map<Uuid, std::string> directories;  // their paths
};

// The same directory under two names would be locked by this very process.
Result<void> check_named_once(const std::vector<std::string>& paths) {
  std::map<std::string, std::string> seen;
  for (const auto& path : paths) {
    const auto plain = (std::filesystem::path(path) / "").lexically_normal().string();
    const auto [first, is_new] = seen.emplace(plain, path);
    if (!is_new) return fail(ErrorCode::INVALID_CONFIG, "log.dirs and metadata.log.dir name one directory twice: {} and {}. Remove one of them", first->second, path);
  }
  return {};
}

Result<void> check_belongs(const Seen& seen, const config::ServerConfig& config, Identities& known) {
  const auto& properties = *seen.properties;
  auto& cluster_id = known.cluster_id;
  const auto file = io::join(seen.path, log::meta_properties_name);
  if (properties.node_id && *properties.node_id != config.node_id.value) {
    return fail(ErrorCode::INVALID_CONFIG, "{0} belongs to node {1}, but node.id is {2}. Set node.id={1}, or give this node its own directory", file, *properties.node_id, config.node_id);
  }
  if (!properties.cluster_id) return fail(ErrorCode::INVALID_CONFIG, "{} has no cluster.id; format the directory with kafka-storage", file);
  if (cluster_id.empty()) {
    cluster_id = *properties.cluster_id;
  } else if (cluster_id != *properties.cluster_id) {
    return fail(ErrorCode::INVALID_CONFIG, "{} belongs to cluster {}, another directory of this node to cluster {}. Remove the other cluster's directory from the configuration, or mount the right disk",
                file, *properties.cluster_id, cluster_id);
  }
  if (!properties.directory_id) return {};
  if (properties.directory_id->is_reserved()) {
    return fail(ErrorCode::INVALID_CONFIG, "{} has directory.id {}, which is reserved: it names no directory. Restore that line", file, *properties.directory_id);
  }
  const auto [first, is_new] = known.directories.emplace(*properties.directory_id, seen.path);
  if (!is_new) {
    return fail(ErrorCode::INVALID_CONFIG, "{} and {} have the same directory.id {}: one is a copy of the other. Take it out of log.dirs, or format it anew", first->second, seen.path,
                *properties.directory_id);
  }
  return {};
}

// What the node's other directories tell of one without meta.properties.
LostIdentity lost_identity(const io::FileSystem& files, const std::string& path, const std::vector<Seen>& usable,
                           const config::ServerConfig& config) {
  LostIdentity lost{.directory = path,
                    .metadata_directory = config.metadata_log_dir,
                    .node = config.node_id,
                    .cluster_id = {},
                    .others_have = {}};
  for (const auto& other : usable) {
    const auto properties = log::read_meta_properties(files, other.path);
    if (!properties || !*properties) continue;
    lost.cluster_id = (*properties)->cluster_id.value_or(lost.cluster_id);
    if ((*properties)->directory_id) lost.others_have.emplace(*(*properties)->directory_id, other.path);
  }
  return lost;
}

}  // namespace

Result<ClaimedDirectories> claim_directories(io::FileSystem& files, io::Entropy& entropy, const config::ServerConfig& config, WallTime now) {
  ClaimedDirectories claimed;
  std::vector<Seen> usable;
  Identities known;
  TRY_VOID(check_named_once(config.all_directories()));
  // These come before any advice to format a directory.
  for (const auto& found : {find_misplaced_metadata_log(files, config), find_zookeeper_directory(files, config)}) {
    if (found) return fail(ErrorCode::INVALID_CONFIG, "{}. {}", found->problem, found->remedy);
  }
  // All locks first: a node that is refused has written nothing.
  for (const auto& path : config.all_directories()) {
    const bool metadata = path == config.metadata_log_dir;
    auto lock = log::lock_directory(files, path);
    if (lock) {
      claimed.locks.push_back(std::move(*lock));
      usable.push_back({path, {}});
      continue;
    }
    if (io::is_not_found(lock.error())) {
      return fail(ErrorCode::INVALID_CONFIG, "the {} directory {} does not exist; {}", metadata ? "metadata" : "log", path, metadata ? format_it : format_added);
    }
    // Held by another process: never go on beside it, whatever the directory is for.
    const bool held = lock.error().cause == Cause::locked;
    if (metadata || held) return unexpected(lock.error());
    claimed.notes.push_back(fmt::format("log directory {} cannot be used: {}", path, lock.error().message));
  }
  for (auto& seen : usable) {
    const bool metadata = seen.path == config.metadata_log_dir;
    auto properties = log::read_meta_properties(files, seen.path);
    if (!properties) {
      if (metadata) return unexpected(properties.error());
      claimed.notes.push_back(fmt::format("log directory {} cannot be used: {}", seen.path, properties.error().message));
      continue;
    }
    seen.properties = *properties;
    // An empty directory may be the mount point of a disk that is away: whoever wrote into it would lose what is on the disk.
    if (!seen.properties) {
      if (auto told = way_back(files, lost_identity(files, seen.path, usable, config)); !told.empty()) {
        return fail(ErrorCode::INVALID_CONFIG, "{}", told);
      }
      return fail(ErrorCode::INVALID_CONFIG, "no {} found in {}; {}", log::meta_properties_name, seen.path, metadata ? format_it : format_added);
    }
    TRY_VOID(check_belongs(seen, config, known));
    // A voter of a dynamic quorum is known by its directory id (KIP-853): under a new one it would wait for ever for others to elect it.
    if (metadata && config.is_controller && config.static_voters.empty() && !seen.properties->directory_id) {
      return fail(ErrorCode::INVALID_CONFIG,
                  "{} has no directory.id, by which the quorum knows this controller; write the line directory.id=ID again with the id that the other "
                  "controllers' kafka-metadata-quorum describe shows, or that a copy of the file has",
                  io::join(seen.path, log::meta_properties_name));
    }
  }
  claimed.cluster_id = known.cluster_id;
  Prng prng(entropy.next());
  for (auto& seen : usable) {
    const bool metadata = seen.path == config.metadata_log_dir;
    if (!seen.properties) continue;  // cannot be used
    if (!seen.properties->directory_id) {  // of a version that had no directory ids
      log::MetaProperties properties;
      properties.cluster_id = known.cluster_id;
      properties.node_id = config.node_id.value;
      properties.directory_id = prng.uuid();
      if (auto written = log::write_meta_properties(files, seen.path, properties, now); !written) {
        if (metadata) return unexpected(written.error());
        claimed.notes.push_back(fmt::format("log directory {} cannot be used: {}", seen.path, written.error().message));
        continue;
      }
      claimed.notes.push_back(fmt::format("log directory {} had no directory.id: it has {} now", seen.path, *properties.directory_id));
      seen.properties = properties;
    }
    if (metadata) claimed.metadata_directory_id = DirectoryId{*seen.properties->directory_id};
  }
  return claimed;
}

}  // namespace castellan::node
