// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/metadata_location.h"

#include <algorithm>

#include "common/base/ids.h"
#include "log/directory/meta_properties.h"
#include "log/metadata_snapshot.h"

namespace castellan::node {
namespace {

std::string metadata_folder_in(const std::string& directory) {
  return io::join(directory, fmt::format("{}-0", metadata_topic_name));
}

// Returns false only for a folder that is known to have no more than what `storage format` writes.
bool may_have_metadata(io::FileSystem& files, const std::string& folder) {
  const auto entries = files.list(folder);
  if (!entries) return files.exists(folder);
  const std::string bootstrap = log::snapshot_path(folder, log::bootstrap_snapshot);
  return std::ranges::any_of(*entries, [&](const io::DirectoryEntry& entry) {
    const std::string path = io::join(folder, entry.name);
    if (entry.is_directory) return true;
    // The names of segments and snapshots begin with an offset.
    if (!entry.name.starts_with('0') || path == bootstrap) return false;
    const auto file = files.open(path, io::OpenMode::read_only);
    return !file || (*file)->size().value_or(1) > 0;
  });
}

std::string remedy_for_misplaced_log(io::FileSystem& files, const std::string& directory,
                                     const std::string& configured) {
  const std::string found = metadata_folder_in(directory), expected = metadata_folder_in(configured);
  const bool found_has_records = may_have_metadata(files, found);
  if (may_have_metadata(files, expected) && found_has_records) {
    return fmt::format(
        "{} has records too. Find the log that has this cluster's topics with kafka-metadata-shell.sh. Set "
        "metadata.log.dir to its directory, and move the other folder out of this node's directories",
        expected);
  }
  if (!found_has_records && files.exists(expected))
    return fmt::format("That folder has no records. Remove it with: rm -r {}", found);
  // The next start would refuse the folder that a format has written into a log directory.
  const std::string removal =
      files.exists(expected) ? fmt::format(", and remove the folder without records: rm -r {}", expected) : "";
  return fmt::format(
      "To undo the change, set metadata.log.dir={}{}. To move the log, follow doc/operations/metadata-directory.md",
      directory, removal);
}

// Returns whether the directory belongs to another node or cluster, or is a copy or another name of the metadata
// directory. Its refusal has a better message, and its log must not be named for removal.
bool has_wrong_identity(const io::FileSystem& files, const std::string& directory, const config::ServerConfig& config) {
  const auto read = [&files](const std::string& path) {
    return log::read_meta_properties(files, path).value_or(std::nullopt).value_or(log::MetaProperties{});
  };
  const log::MetaProperties found = read(directory), metadata = read(config.metadata_log_dir);
  return found.node_id.value_or(config.node_id.value) != config.node_id.value ||
         (found.cluster_id && metadata.cluster_id && found.cluster_id != metadata.cluster_id) ||
         (found.directory_id && found.directory_id == metadata.directory_id);
}

}  // namespace

std::optional<LocationProblem> find_misplaced_metadata_log(io::FileSystem& files, const config::ServerConfig& config) {
  const std::string& configured = config.metadata_log_dir;
  for (const std::string& directory : config.all_directories()) {
    if (directory == configured || !files.exists(metadata_folder_in(directory))) continue;
    if (has_wrong_identity(files, directory, config)) continue;
    const bool is_default = config.given_text("metadata.log.dir").empty();
    return LocationProblem{
        fmt::format("{} is a metadata log, but the metadata directory is {} ({})", metadata_folder_in(directory),
                    configured, is_default ? "the first entry of log.dirs" : "metadata.log.dir"),
        remedy_for_misplaced_log(files, directory, configured)};
  }
  return std::nullopt;
}

// A broker that was migrated can keep version 0 of the file, but it has a metadata log.
std::optional<LocationProblem> find_zookeeper_directory(const io::FileSystem& files,
                                                        const config::ServerConfig& config) {
  const std::string& directory = config.metadata_log_dir;
  if (!config.is_controller || files.exists(metadata_folder_in(directory))) return std::nullopt;
  const auto properties = log::read_meta_properties(files, directory);
  if (!properties || !*properties || (*properties)->version != 0) return std::nullopt;
  return LocationProblem{
      fmt::format("{} belongs to a broker that uses ZooKeeper: its {} has version=0, and it has no metadata log",
                  directory, log::meta_properties_name),
      "Do not format it, because its topics are stored in ZooKeeper. Migrate the cluster to KRaft with Apache Kafka "
      "3.9, and then follow doc/operations/migrate.md"};
}

}  // namespace castellan::node
