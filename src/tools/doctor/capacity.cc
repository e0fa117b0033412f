// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Disk space, the limit on open files, and whether the cluster has enough brokers for its replication settings.

#include <sys/statvfs.h>

#include "common/base/parse_number.h"
#include "common/config/min_isr.h"
#include "system/io/space_limited_files.h"
#include "tools/doctor/checks.h"
#include "tools/doctor/open_files.h"

namespace castellan::cli::doctor {
namespace {

constexpr uint64_t mebibyte = 1 << 20;
constexpr uint64_t full_disk_bytes = 32 * mebibyte;
constexpr uint64_t ample_disk_bytes = 10'240 * mebibyte;  // however large the disk is
constexpr uint64_t open_files_base = 4096;
constexpr uint64_t open_files_per_partition = 3;

void check_disk(const std::string& directory, const io::FileSystem& files, Report& report) {
  const auto space = files.disk_space(directory);
  if (!space) return;  // check_directories() has reported why
  constexpr std::string_view remedy =
      "Enlarge the disk or lower the retention. See doc/operations/runbooks/full-disk.md";
  const bool is_full = space->usable_bytes < std::max(full_disk_bytes, io::reserve_bytes(*space) + mebibyte);
  if (is_full || space->usable_bytes < std::min(space->total_bytes / 10, ample_disk_bytes)) {
    report.add(is_full ? Severity::error : Severity::warning, "disk-space",
               fmt::format("The disk of {} has only {} MiB of {} MiB free", directory, space->usable_bytes / mebibyte,
                           space->total_bytes / mebibyte),
               remedy);
  }
  struct statvfs volume{};
  if (::statvfs(directory.c_str(), &volume) == 0 && volume.f_files > 0 && volume.f_favail < 100)
    report.error("disk-space", fmt::format("The disk of {} has only {} free inodes", directory, volume.f_favail),
                 remedy);
}

void check_open_files(const Subject& subject, Report& report) {
  const uint64_t needed = open_files_base + open_files_per_partition * subject.partitions;
  const OpenFilesLimit limit = open_files_limit(subject.locked_directories);
  if (limit.value >= needed) return;
  report.warning(
      "file-limit",
      fmt::format("The limit on open files (ulimit -Hn) of {} is {}. A node with {} partitions should have at least {}",
                  limit.owner, limit.value, subject.partitions, needed),
      "Raise it to 100000 with LimitNOFILE in the systemd unit, or with --ulimit nofile for a container");
}

// The most brokers that any evidence allows. None if a broker-only node has never seen its cluster.
std::optional<size_t> broker_count(const Subject& subject) {
  const config::ServerConfig& config = subject.config;
  const size_t registered = subject.stored.image.cluster.brokers.size();
  if (registered > 0 && subject.running) return registered;
  if (!config.is_controller) return registered > 0 ? std::optional(registered) : std::nullopt;
  return std::max({registered, subject.quorum_members, config.static_voters.size(), config.bootstrap_servers.size(),
                   subject.stored.voters.size()});
}

void check_replication(const Subject& subject, Report& report) {
  const config::ServerConfig& config = subject.config;
  const auto brokers = broker_count(subject);
  if (!config.is_broker || !brokers || !subject.stored.unreadable.empty()) return;
  struct Setting {
    config::IntegerKey key;
    std::string_view topic;  // whose existence makes the setting irrelevant
    std::string_view consequence;
    bool also_by_default;
  };
  constexpr Setting settings[] = {
      {"offsets.topic.replication.factor", "__consumer_offsets", "Consumer groups cannot start", true},
      {"transaction.state.log.replication.factor", "__transaction_state", "Transactions cannot start", false},
      {"share.coordinator.state.topic.replication.factor", "__share_group_state", "Share groups cannot start", false},
      {"default.replication.factor", "", "Topics with the default replication factor cannot be created", false},
      {"min.insync.replicas", "", "Records have fewer replicas than the setting asks for", false},
  };
  for (const Setting& setting : settings) {
    if (const image::Topic* topic = subject.stored.image.topics.by_name(setting.topic)) {
      size_t replicas = SIZE_MAX;
      for (const auto& [index, partition] : topic->partitions)
        replicas = std::min(replicas, partition.replicas().size());
      check_internal_topic(setting.topic, replicas, subject.stored.image.cluster.brokers.size(), report);
      continue;
    }
    const int64_t wanted = config.values.integer(setting.key);
    if (std::cmp_less_equal(wanted, *brokers)) continue;
    if (!setting.also_by_default && !config.given.contains(setting.key)) continue;
    report.warning("replication-factor",
                   fmt::format("{} is {}, but the number of known brokers is {}. {}", setting.key, wanted, *brokers,
                               setting.consequence),
                   fmt::format("Add brokers, or set {}={}", setting.key, *brokers));
  }
}

// A chosen default of the cluster overrides every file.
void check_min_isr(const Subject& subject, Report& report) {
  if (const auto stored = config::chosen_min_isr({}, subject.stored.image.configs.of_cluster()))
    check_min_isr_default(subject.file, subject.config.values.integer(config::min_isr_key), *stored, report);
}

}  // namespace

void check_min_isr_default(std::string_view file, int64_t wanted, int64_t stored, Report& report) {
  constexpr std::string_view key = "min.insync.replicas";
  if (stored >= wanted) return;
  report.warning(
      "shadowed-setting",
      fmt::format("{}: {}={} has no effect, because the cluster's dynamic default is {}", file, key, wanted, stored),
      fmt::format("Run kafka-configs.sh --alter --entity-type brokers --entity-default --add-config {0}={1}. "
                  "First give each topic more than {1} replicas",
                  key, wanted));
}

void check_internal_topic(std::string_view topic, size_t replicas, size_t brokers, Report& report) {
  const std::string_view users = topic == "__consumer_offsets"      ? "consumer groups"
                                 : topic == "__transaction_state"   ? "transactions"
                                 : topic == "__share_group_state"   ? "share groups"
                                 : topic == "__remote_log_metadata" ? "uploads"
                                                                    : "";
  if (users.empty() || replicas > 1 || brokers < 2) return;
  report.warning("single-replica",
                 fmt::format("{} has partitions with one replica, although there are {} brokers. If one broker fails, "
                             "the {} that it coordinates stop, and its disk has the only copy of their state",
                             topic, brokers, users),
                 "Add replicas with kafka-reassign-partitions.sh. A change of the replication factor in "
                 "server.properties does not affect a topic that exists");
}

void check_capacity(const Subject& subject, Report& report) {
  for (const std::string& directory : subject.config.all_directories())
    check_disk(directory, subject.environment.files, report);
  check_open_files(subject, report);
  check_replication(subject, report);
  check_min_isr(subject, report);
}

}  // namespace castellan::cli::doctor
