// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The node's directories: whether they exist, who may write them, and whose they are.

#include <fcntl.h>
#include <unistd.h>

#include "log/directory/meta_properties.h"
#include "log/directory/topic_partition.h"
#include "server/node/lost_identity.h"
#include "server/node/metadata_location.h"
#include "tools/doctor/checks.h"
#include "tools/doctor/compatibility.h"

namespace castellan::cli::doctor {
namespace {

// Only queries the lock. Taking it, however briefly, could stop a node from starting.
bool is_locked(const std::string& directory) {
  const int file = ::open(io::join(directory, ".lock").c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (file < 0) return false;
  struct flock whole_file{};
  whole_file.l_type = F_WRLCK;
  const bool locked = ::fcntl(file, F_OFD_GETLK, &whole_file) == 0 && whole_file.l_type != F_UNLCK;
  ::close(file);
  return locked;
}

class DirectoryChecks {
 public:
  DirectoryChecks(Subject& subject, Report& report)
      : subject_(subject), config_(subject.config), files_(subject.environment.files), report_(report) {}

  void run() {
    if (const auto found = node::find_misplaced_metadata_log(files_, config_))
      report_.error("metadata-location", found->problem, found->remedy);
    if (const auto found = node::find_zookeeper_directory(files_, config_))
      return report_.error("zookeeper", found->problem, found->remedy);
    for (const std::string& directory : config_.all_directories()) examine(directory);
    for (const std::string& directory : unformatted_) report_unformatted(directory);
  }

 private:
  void examine(const std::string& directory) {
    if (!check_access(directory, files_.is_directory(directory) ? R_OK | W_OK | X_OK : F_OK, report_)) return;
    if (!files_.exists(directory)) return unformatted_.push_back(directory);
    if (!files_.is_directory(directory)) {
      return report_.error("not-a-directory", fmt::format("The log directory {} is not a directory", directory),
                           "Correct log.dirs or metadata.log.dir");
    }
    if (is_locked(directory)) subject_.locked_directories.push_back(directory);
    examine_entries(directory);
    if (!check_access(io::join(directory, log::meta_properties_name), R_OK, report_)) return;
    check_file_permissions(files_, directory, report_);
    const auto properties = log::read_meta_properties(files_, directory);
    if (!properties) {
      return report_.error("meta-properties", properties.error().message,
                           "Restore the file with this node's cluster.id, node.id and directory.id. Do not format a "
                           "directory that holds data");
    }
    if (*properties) examine_identity(directory, **properties);
    else unformatted_.push_back(directory);
  }

  void examine_entries(const std::string& directory) {
    for (const auto& entry : files_.list(directory).value_or(std::vector<io::DirectoryEntry>())) {
      if (!entry.is_directory) continue;
      const std::string path = io::join(directory, entry.name);
      const auto folder = log::parse_folder_name(entry.name);
      if (folder) {
        subject_.partitions += folder->kind == log::FolderKind::stray ? 0 : 1;
      } else if (files_.exists(io::join(path, log::meta_properties_name)) &&
                 std::ranges::count(config_.all_directories(), path) == 0) {
        report_.warning("nested-directory",
                        fmt::format("{} is a formatted log directory inside the log directory {}. The node ignores "
                                    "its data",
                                    path, directory),
                        "If that is this node's data, name it in log.dirs or correct the mount point");
      } else if (entry.name != "remote-log-index-cache") {
        report_.note(
            "foreign-folder",
            fmt::format("{} is not a partition. Castellan ignores it, but Apache Kafka can refuse to start", path),
            "Move it out of the log directory before you run Apache Kafka on this node");
      }
    }
  }

  void examine_identity(const std::string& directory, const log::MetaProperties& properties) {
    const std::string file = io::join(directory, log::meta_properties_name);
    if (properties.node_id && *properties.node_id != config_.node_id.value) {
      report_.error("node-id",
                    fmt::format("{} belongs to node {}, but node.id is {}", file, *properties.node_id, config_.node_id),
                    fmt::format("Set node.id={}, or give this node its own directory", *properties.node_id));
    }
    if (!properties.cluster_id) {
      report_.error("meta-properties", fmt::format("{} has no cluster.id", file),
                    "Add the cluster.id line of another node of this cluster");
    } else if (subject_.cluster_id.empty()) {
      subject_.cluster_id = *properties.cluster_id;
      first_formatted_ = directory;
    } else if (subject_.cluster_id != *properties.cluster_id) {
      report_.error("cluster-id",
                    fmt::format("{} has the cluster id {}, but {} has {}", directory, *properties.cluster_id,
                                first_formatted_, subject_.cluster_id),
                    "Remove the other cluster's directory from the configuration, or mount the right disk");
    }
    examine_directory_id(directory, properties.directory_id);
  }

  void examine_directory_id(const std::string& directory, const std::optional<Uuid>& id) {
    const bool has_metadata = directory == config_.metadata_log_dir;
    if (has_metadata) subject_.directory_id = id;
    if (id ? id->is_reserved() : has_metadata && config_.is_controller && config_.static_voters.empty()) {
      report_.error("directory-id", fmt::format("The meta.properties of {} has no valid directory.id", directory),
                    "Restore the line. For a controller, kafka-metadata-quorum.sh describe --replication shows the id");
    } else if (id && !directory_ids_.emplace(*id, directory).second) {
      report_.error("directory-id",
                    fmt::format("{} and {} have the same directory.id {}", directory_ids_.at(*id), directory, *id),
                    "One is a copy of the other, or another name for it. Remove it from the configuration");
    }
  }

  void report_unformatted(const std::string& directory) {
    const std::string restore = node::way_back(files_, {.directory = directory,
                                                        .metadata_directory = config_.metadata_log_dir,
                                                        .node = config_.node_id,
                                                        .cluster_id = subject_.cluster_id,
                                                        .others_have = directory_ids_});
    if (!restore.empty())
      return report_.error("meta-properties", fmt::format("{} has data but no meta.properties", directory), restore);
    const bool is_dynamic_voter = config_.is_controller && config_.static_voters.empty();
    const bool is_new_node = subject_.cluster_id.empty();
    report_.error(
        "not-formatted",
        fmt::format("{} is not formatted: {}", directory,
                    files_.exists(directory) ? "it has no meta.properties" : "it does not exist"),
        fmt::format("If a disk belongs at this path, mount it. Otherwise run: kafka-storage.sh format --config {} "
                    "--cluster-id {}{}{}",
                    subject_.file, is_new_node ? "CLUSTER_ID" : subject_.cluster_id,
                    is_new_node ? "" : " --ignore-formatted",
                    is_dynamic_voter ? " --no-initial-controllers. Only the first controller of a new cluster takes "
                                       "--standalone instead"
                                     : ""));
  }

  Subject& subject_;
  const config::ServerConfig& config_;
  io::FileSystem& files_;
  Report& report_;
  std::vector<std::string> unformatted_;
  std::string first_formatted_;
  std::map<Uuid, std::string> directory_ids_;
};

}  // namespace

void check_directories(Subject& subject, Report& report) {
  DirectoryChecks(subject, report).run();
  subject.stored = read_stored_metadata(subject.environment.files, subject.config.metadata_log_dir);
  if (!subject.stored.unreadable.empty()) {
    report.warning(
        "incomplete",
        "The metadata was not examined, so the checks that need it were skipped: " + subject.stored.unreadable,
        "Correct that error, and run the doctor again");
  }
  for (const std::string& corruption : subject.stored.corruption) report_corrupt_metadata(subject, corruption, report);
  if (subject.config.is_broker) check_stored_settings(subject.stored.image, subject.config, report);
}

}  // namespace castellan::cli::doctor
