// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Partitions that wait for an operator: lost folders, missing segments and known damage.

#include "client/admin/offsets.h"
#include "log/directory/directory.h"
#include "log/integrity/lost_prefix.h"
#include "protocol/wire/messages/fetch_request.h"
#include "protocol/wire/messages/fetch_response.h"
#include "tools/doctor/checks.h"
#include "tools/doctor/compatibility.h"

namespace castellan::cli::doctor {
namespace {

const image::Partition* own_replica(const Subject& subject, TopicId topic, int32_t index) {
  const auto* partition = subject.stored.image.topics.partition({topic, index});
  return partition && image::contains(partition->replicas(), subject.config.node_id) ? partition : nullptr;
}

// Returns whether DeleteRecords accepts the topic, as far as the stored metadata shows.
bool accepts_deletion(const Subject& subject, const std::string& topic) {
  const config::ConfigMap& settings = subject.stored.image.configs.of_topic(topic);
  const auto policy = settings.find("cleanup.policy");
  return !topic.starts_with("__") && (policy == settings.end() || policy->second.contains("delete"));
}

void check_segments(const Subject& subject, const log::LogDirectory& directory, const log::TopicPartition& name,
                    Report& report) {
  const std::string folder = directory.folder_path(name);
  const int64_t log_start = directory.open_options(name, {}).log_start_offset;
  const log::StoredDamage damage = log::find_stored_damage(subject.environment.files, folder, log_start);
  constexpr std::string_view repair =
      "The running broker repairs that from the leader. If no replica in the ISR has the records, follow "
      "doc/operations/runbooks/corrupt-partitions.md";
  if (const auto& prefix = damage.prefix) {
    report.warning("missing-segments",
                   fmt::format("{} lacks its oldest segments, with offsets {} to {} and {} bytes", folder,
                               prefix->start_offset, prefix->end_offset - 1, prefix->bytes),
                   accepts_deletion(subject, name.topic)
                       ? "The broker copies them again from another replica. While it leads without them, consumers "
                         "wait. " +
                             log::delete_records_advice(name, prefix->end_offset)
                       : std::string(repair));
  }
  if (!damage.other_files.empty())
    report.warning("damaged-log", "These segments are damaged or missing: " + some_of(damage.other_files), repair);
}

void check_lost_folders(const Subject& subject, const log::LogDirectory& directory, Report& report) {
  std::vector<std::string> lost;
  for (const auto& [topic, index] : directory.made_partitions()) {
    if (!own_replica(subject, topic, index)) continue;
    const log::TopicPartition name{subject.stored.image.topics.topic(topic)->name, index};
    const auto has_folder = [&](const std::string& path) {
      return subject.environment.files.exists(io::join(path, log::folder_name(name)));
    };
    if (std::ranges::none_of(subject.config.log_dirs, has_folder)) lost.push_back(directory.folder_path(name));
  }
  if (lost.empty()) return;
  report.warning("lost-folder", "These partition folders are lost: " + some_of(lost),
                 "Restore them, or let the broker copy them from their leaders at its next start. If no other replica "
                 "has the records, follow doc/operations/runbooks/offline-partitions.md");
}

bool consumers_wait_at(client::admin::Admin& admin, const client::admin::Topic& topic, int32_t index, int64_t offset) {
  wire::FetchRequest request;
  request.max_bytes = 1;
  auto& asked = request.topics.emplace_back();
  asked.topic = topic.name;
  asked.topic_id = topic.id;
  auto& partition = asked.partitions.emplace_back();
  partition.partition = index;
  partition.fetch_offset = offset;
  partition.partition_max_bytes = 1;
  const auto leader = client::admin::Route::node_once(topic.partitions.at(index).leader);
  const auto response = admin.ask<wire::FetchResponse>("fetch", leader, request);
  return response && !response->responses.empty() &&
         client::admin::first_code(response->responses.front().partitions) ==
             std::to_underlying(ErrorCode::KAFKA_STORAGE_ERROR);
}

}  // namespace

void check_partition_folders(const Subject& subject, Report& report) {
  for (const std::string& path : subject.config.log_dirs) {
    // check_directories() reports a directory that cannot be read.
    const auto directory = log::LogDirectory::open(subject.environment.files, path);
    if (!directory) continue;
    for (const log::PartitionFolder& folder : (*directory)->folders()) {
      if (folder.kind == log::FolderKind::live) check_segments(subject, **directory, folder.partition, report);
    }
    if ((*directory)->meta_properties()) check_lost_folders(subject, **directory, report);
  }
}

// A search by time passes over missing segments, so it finds the first record that is left.
void check_log_starts(client::admin::Admin& admin, const std::vector<const client::admin::Topic*>& topics,
                      const UnreachableBrokers& unreachable, Report& report) {
  client::admin::Partitions candidates;
  std::map<std::string, const client::admin::Topic*> by_name;
  for (const client::admin::Topic* topic : topics) {
    by_name[topic->name] = topic;
    for (const auto& [index, partition] : topic->partitions) {
      if (partition.leader < 0 || unreachable.contains(partition.leader)) continue;
      // A damaged leader resigns unless it is alone in the ISR.
      if (partition.isr.size() == 1 && partition.replicas.size() > 1) candidates.push_back({topic->name, index});
    }
  }
  if (candidates.empty()) return;
  const auto starts = list_offsets(admin, candidates, client::admin::time_earliest);
  for (const auto& [partition, first] : list_offsets(admin, candidates, 0)) {
    const auto& start = starts.at(partition);
    if (!start || !first || *first <= *start) continue;
    if (!consumers_wait_at(admin, *by_name.at(partition.topic), partition.index, *start)) continue;
    report.error("missing-segments",
                 fmt::format("The leader of {} lacks offsets {} to {}. Consumers wait there, because another replica "
                             "may have them",
                             partition.text(), *start, *first - 1),
                 "Start the brokers of the other replicas. " +
                     log::delete_records_advice({partition.topic, partition.index}, *first));
  }
}

}  // namespace castellan::cli::doctor
