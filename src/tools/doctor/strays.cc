// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The strays of a broker: which ones it needs, and which ones can go (doc/operations/runbooks/stray-replicas.md).

#include <filesystem>

#include "common/base/shell_word.h"
#include "common/base/words.h"
#include "common/config/mask_secrets.h"
#include "log/directory/partition_folder.h"
#include "log/directory/partition_metadata.h"
#include "log/directory/topic_partition.h"
#include "tools/doctor/checks.h"

namespace castellan::cli::doctor {
namespace {

constexpr std::string_view stray_check = "stray-replica";
constexpr std::string_view stray_runbook = "doc/operations/runbooks/stray-replicas.md";
// A report cuts longer texts off, and a part of a path may name another folder.
constexpr size_t max_command_bytes = 1500;

// Returns the path as an argument that works in any folder. Returns nothing if a report would not print it unchanged.
std::optional<std::string> path_argument(const std::string& path) {
  std::error_code error;
  std::string word = shell_word(std::filesystem::absolute(path, error).string());
  if (error || words::printable(config::mask_secrets(word), max_command_bytes) != word) return std::nullopt;
  return word;
}

class StrayChecks {
 public:
  StrayChecks(const Subject& subject, Report& report)
      : subject_(subject), files_(subject.environment.files), report_(report) {}

  void run() {
    for (const std::string& directory : subject_.config.log_dirs) {
      for (const auto& entry : files_.list(directory).value_or(std::vector<io::DirectoryEntry>())) {
        const auto folder = log::parse_folder_name(entry.name);
        if (entry.is_directory && folder && folder->kind == log::FolderKind::stray)
          examine(io::join(directory, entry.name), folder->partition.partition);
      }
    }
    report_removable(unused_, "These strays have no records", "Remove them");
    report_removable(
        replaced_,
        subject_.locked_directories.empty()
            ? "When this node last ran, the partitions of these strays had a full ISR on other brokers"
            : "The partitions of these strays have a full ISR on other brokers",
        "They may still have the only copy of records that an unclean election or a loss of metadata has lost. If "
        "neither has happened to these partitions, remove them");
  }

 private:
  void examine(const std::string& path, int32_t index) {
    const auto id = log::read_partition_metadata(files_, path).value_or(std::nullopt);
    const image::Topic* topic = id ? subject_.stored.image.topics.topic(*id) : nullptr;
    const image::Partition* partition = topic ? topic->partition(index) : nullptr;
    const bool has_records = log::may_have_had_records(files_, path);
    const bool is_own = partition && image::contains(partition->replicas(), subject_.config.node_id);
    if (!has_records && id && !has_file(path, ".truncated")) return add_removable(unused_, path);
    if (has_records && is_own) return report_own(path, {topic->name, index}, *partition, *id);
    if (has_file(path, ".truncated")) {
      return warn(path, "belongs to no partition of this broker, and has records that a truncation has removed",
                  "Read them before you remove it, as doc/operations/runbooks/truncated-records.md describes");
    }
    if (!partition) {
      return warn(path, "belongs to no partition of this broker, and the node's metadata lacks its partition",
                  "Remove it if its topic was deleted. After a loss of metadata, or a start with the wrong metadata "
                  "log, it may have the only copy of its records: see " +
                      std::string(stray_runbook));
    }
    // Castellan 1.2.0 has marked the folders from before a loss of metadata.
    if (has_file(path, log::lost_history_mark)) {
      return warn(path, "belongs to no partition of this broker, and is from before a loss of metadata",
                  fmt::format("Compare it with the leader's log before you remove it: see {}", stray_runbook));
    }
    if (partition->leader() != no_node && partition->isr().size() == partition->replicas().size())
      return add_removable(replaced_, path);
    warn(path, "belongs to no partition of this broker, and its partition has replicas outside the ISR",
         "Keep it until they are in sync. It may have the only copy of its records");
  }

  void report_own(const std::string& path, const log::TopicPartition& name, const image::Partition& partition,
                  TopicId topic) {
    const auto has_replica_with_records = [&](const std::string& directory) {
      const std::string folder = io::join(directory, log::folder_name(name));
      const auto id = log::read_partition_metadata(files_, folder).value_or(std::nullopt);
      return id.value_or(topic) == topic && log::may_have_had_records(files_, folder);
    };
    if (std::ranges::any_of(subject_.config.log_dirs, has_replica_with_records)) {
      return warn(path, "has the topic id of a replica of this broker, and may have records that the replica lacks",
                  fmt::format("Compare the two before you remove it, as {} describes", stray_runbook));
    }
    warn(path, fmt::format("has records of {}, and this broker's replica has none", name.text()),
         fmt::format("{} the node, copy the stray to a safe place, and run: castellan storage adopt --config {} {}",
                     partition.replicas().size() > 1 ? "If no other replica has the records, stop" : "Stop",
                     path_argument(subject_.file).value_or("FILE"), path_argument(path).value_or("STRAY")));
  }

  // Returns true if the folder cannot be read.
  bool has_file(const std::string& folder, std::string_view ending) const {
    const auto entries = files_.list(folder);
    return !entries || std::ranges::any_of(*entries, [&](const auto& entry) { return entry.name.ends_with(ending); });
  }

  void warn(const std::string& path, std::string_view problem, std::string_view remedy) {
    report_.warning(stray_check, fmt::format("{} {}", path, problem), remedy);
  }

  // The strays of one command.
  struct Removal {
    std::vector<std::string> paths;
    std::string arguments;
  };

  void add_removable(std::vector<Removal>& removals, const std::string& path) {
    const auto argument = path_argument(path);
    if (!argument) {
      return warn(path, "belongs to no partition of this broker, and no command can name it here",
                  fmt::format("See {}", stray_runbook));
    }
    if (removals.empty() || removals.back().arguments.size() + argument->size() > max_command_bytes)
      removals.emplace_back();
    removals.back().paths.push_back(io::base_name(path));
    removals.back().arguments += " " + *argument;
  }

  void report_removable(const std::vector<Removal>& removals, std::string_view problem, std::string_view advice) {
    for (const Removal& removal : removals) {
      report_.warning(stray_check, fmt::format("{}: {}", problem, fmt::join(removal.paths, ", ")),
                      fmt::format("{}: rm -r --{}", advice, removal.arguments));
    }
  }

  const Subject& subject_;
  io::FileSystem& files_;
  Report& report_;
  std::vector<Removal> unused_;
  std::vector<Removal> replaced_;
};

}  // namespace

void check_strays(const Subject& subject, Report& report) { StrayChecks(subject, report).run(); }

}  // namespace castellan::cli::doctor
