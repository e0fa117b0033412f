// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What changes for a broker's clients and files when it first runs this release (doc/reference/releases.md). The
// settings with which it would not start are errors of the other checks.

#include <sys/stat.h>

#include "common/base/default_copies.h"
#include "common/config/http_address.h"
#include "common/config/min_isr.h"
#include "server/node/security/http_security.h"
#include "tools/doctor/checks.h"
#include "tools/doctor/compatibility.h"

namespace castellan::cli::doctor {
namespace {

constexpr std::string_view upgrade_check = "upgrade";

void note_min_isr(const Subject& subject, Report& report) {
  const image::Image& image = subject.stored.image;
  if (config::min_isr_in(image.configs.of_broker(subject.config.node_id))) return;
  const auto of_file = config::min_isr_in(subject.config.given);
  if (of_file && !config::has_unchosen_min_isr(image.configs.of_cluster())) return;
  std::vector<std::string> stricter;
  std::vector<std::string> without_spare;
  for (const auto& [name, id] : image.topics.ids) {
    if (config::chosen_min_isr(image.configs.of_topic(name), image.configs.of_cluster())) continue;
    const size_t replicas = image.topics.topic(id)->replication_factor();
    const size_t needed = std::min<size_t>(min_isr_for(of_file, replicas), replicas);
    if (needed > 1) (needed == replicas ? without_spare : stricter).push_back(name);
  }
  if (!stricter.empty()) {
    report.note(upgrade_check,
                fmt::format("After the upgrade, acks=all needs {} in-sync replicas instead of one in these topics: {}",
                            of_file.value_or(2), some_of(stricter)),
                "Keep their replicas in sync. To accept a single copy, set min.insync.replicas=1 on the topic");
  }
  if (without_spare.empty()) return;
  report.warning(
      upgrade_check,
      fmt::format("After the upgrade, min.insync.replicas={} of {} applies. These topics then refuse acks=all "
                  "while one of their brokers restarts: {}",
                  of_file.value_or(2), subject.file, some_of(without_spare)),
      "Before the upgrade, add a replica to each, or set a lower min.insync.replicas on it");
}

void note_replication_factor(const Subject& subject, Report& report) {
  const int16_t factor = replication_factor_for(subject.stored.image.cluster.count_uncordoned());
  if (factor == 1 || subject.config.given.contains("default.replication.factor")) return;
  report.note(upgrade_check,
              fmt::format("After the upgrade, a new topic gets {} replicas instead of one, unless its creator or a "
                          "node's file names a number",
                          factor),
              "Plan the disk space for that, or set default.replication.factor");
  std::vector<std::string> stopped;
  const image::Cluster& cluster = subject.stored.image.cluster;
  for (const auto& [id, broker] : cluster.brokers) {
    if (broker.fenced && id != subject.config.node_id) stopped.push_back(std::to_string(id.value));
  }
  if (std::cmp_greater_equal(cluster.brokers.size() - stopped.size(), factor)) return;
  report.warning(upgrade_check,
                 fmt::format("After the upgrade, new topics also get replicas on these stopped brokers, and can refuse "
                             "acks=all without them: {}",
                             some_of(stopped)),
                 "Before the upgrade, start them, or run kafka-cluster.sh unregister for each that is gone for good");
}

void note_closed_directories(const Subject& subject, Report& report) {
  for (const std::string& directory : subject.config.all_directories()) {
    if (struct stat status{}; ::stat(directory.c_str(), &status) != 0 || (status.st_mode & S_IRWXO) == 0) continue;
    report.note(upgrade_check, fmt::format("The upgrade closes {} to users outside its group", directory),
                "Add each user that reads it, such as that of a backup or a disk monitor, to that group");
  }
}

void note_page_hosts(const Subject& subject, Report& report) {
  const auto address = config::http_address(subject.config.values).value_or(std::nullopt);
  if (!address || node::page_access(subject.config) != node::PageAccess::open) return;
  if (subject.config.given.contains("castellan.http.page.hosts")) return;
  report.note(upgrade_check,
              "After the upgrade, the web page accepts only IP addresses, localhost and this machine's name",
              "Add each other name, such as that of an ingress, to castellan.http.page.hosts");
}

void note_produce_changes(const Subject& subject, Report& report) {
  if (!subject.config.given.contains("castellan.log.sync.enable")) {
    report.note(upgrade_check, "After the upgrade, a record is written to the disk before it is committed",
                "If the disks are slow or busy, read the sizing guide. castellan.log.sync.enable=false opts out");
  }
  report.note(upgrade_check,
              "After the upgrade, a producer without idempotence gets one batch per partition and round trip",
              "Set enable.idempotence=true in producers of librdkafka that write much to few partitions");
}

}  // namespace

void check_upgrade(const Subject& subject, Report& report) {
  const auto* own = subject.stored.image.cluster.broker(subject.config.node_id);
  if (!subject.config.is_broker || !own || own->features.contains(image::castellan_broker_feature)) return;
  note_min_isr(subject, report);
  note_replication_factor(subject, report);
  note_closed_directories(subject, report);
  note_page_hosts(subject, report);
  note_produce_changes(subject, report);
}

}  // namespace castellan::cli::doctor
