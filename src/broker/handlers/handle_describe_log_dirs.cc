// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// DescribeLogDirs: what lies where and how large it is.

#include "broker/broker.h"
#include "broker/handlers/handlers.h"
#include "log/directory/meta_properties.h"
#include "metadata/image/image.h"
#include "replica/manager/moves/directory_moves.h"
#include "replica/manager/maintenance/missing_files.h"
#include "replica/manager/remote_tier.h"
#include "replica/manager/replica_manager.h"
#include "protocol/wire/directory_reports.h"
#include "protocol/wire/messages/describe_log_dirs_request.h"
#include "protocol/wire/messages/describe_log_dirs_response.h"
#include "protocol/wire/remote_reports.h"

namespace castellan::broker {

namespace {

// The folders come from the disk, because the list of replicas omits offline ones, strays and the metadata log.
Result<wire::DirectoryDetails> details_of(Broker& broker, const store::LogDirectories::Directory& directory, std::string_view listed_path) {
  wire::DirectoryDetails details{.deleted_bytes = broker.partitions().logs().file_remover().pending_bytes(directory.path)};
  if (directory.absolute_path != listed_path) return details;
  // The kernel can still list a disk that has failed, and idle partitions do not notice the failure.
  TRY_VOID(broker.context().files.read_file(io::join(directory.path, log::meta_properties_name)));
  TRY(const auto entries, broker.context().files.list(directory.path));
  for (const io::DirectoryEntry& entry : entries) {
    const auto folder = log::parse_folder_name(entry.name);
    if (folder && folder->kind != log::FolderKind::deleted) details.folders.push_back(entry.name);
  }
  return details;
}

// By the path of the directory. One that cannot be read has no value.
using DetailsByDirectory = std::map<std::string, std::optional<wire::DirectoryDetails>>;

DetailsByDirectory details_of_all(Broker& broker, std::string_view listed_path) {
  DetailsByDirectory all;
  for (const auto& directory : broker.partitions().directories().all()) {
    if (!directory->online()) continue;
    auto details = details_of(broker, *directory, listed_path);
    auto& entry = all[directory->path];
    if (details) entry = std::move(*details);
    // After a removal or an unmount the open files still serve, and a drain can rescue their records.
    else if (!io::is_not_found(details.error()) && !io::is_shortage(details.error())) broker.partitions().fail_directory(*directory, details.error());
  }
  return all;
}

// No value stands for all partitions.
using WantedReplicas = std::optional<std::set<std::pair<std::string, int32_t>>>;

// A request for some partitions does not visit all of them.
std::vector<Partition*> online_replicas(Broker& broker, const WantedReplicas& wanted) {
  std::vector<Partition*> selected;
  if (wanted) {
    for (const auto& [topic, index] : *wanted) selected.push_back(broker.partitions().find(topic, index).partition);
  } else {
    for (const auto& [id, partition] : broker.partitions().all()) selected.push_back(partition.get());
  }
  std::erase_if(selected, [](const Partition* partition) { return !partition || partition->offline(); });
  return selected;
}

void reply_with_log_dirs(Broker& broker, const RequestPtr& request, const WantedReplicas& wanted, const DetailsByDirectory& all_details,
                         const std::set<TopicIdPartition>& omitted) {
  const std::vector<Partition*> selected = online_replicas(broker, wanted);
  wire::DescribeLogDirsResponse response;
  for (const auto& directory : broker.partitions().directories().all()) {
    auto& result = response.results.emplace_back();
    result.log_dir = directory->absolute_path;
    result.is_cordoned = broker.image().features.version_or_minimum().cordoned_log_dirs_supported() && broker.partitions().directories().is_cordoned(*directory);
    if (!directory->online()) {
      result.error_code = static_cast<int16_t>(ErrorCode::KAFKA_STORAGE_ERROR);
      continue;
    }
    if (const auto details = all_details.find(directory->path); details != all_details.end()) {
      if (details->second) result.unknown_tagged_fields.push_back(wire::encode_directory_details(*details->second));
      else result.error_code = static_cast<int16_t>(ErrorCode::KAFKA_STORAGE_ERROR);
    }
    if (const auto mean = directory->sync_times.slow_mean(broker.now().monotonic); mean && request->version() >= 2)
      wire::add_obstacle(result.unknown_tagged_fields, wire::slow_syncs_tag, fmt::format("{} ms", mean->count()));
    if (request->version() >= 4) {
      if (auto space = broker.context().files.disk_space(directory->path)) {
        result.total_bytes = static_cast<int64_t>(space->total_bytes);
        result.usable_bytes = static_cast<int64_t>(space->usable_bytes);
      }
    }
    std::map<std::string, std::vector<Partition*>> by_topic;
    for (Partition* partition : selected) {
      if (partition->directory() == directory->path && !omitted.contains(partition->id())) by_topic[partition->topic()].push_back(partition);
    }
    std::map<std::string, std::vector<std::pair<Partition*, log::Log*>>> moving;
    for (const auto& [id, move] : broker.moves().all()) {
      auto* partition = broker.partitions().hosted(id);
      if (!partition || partition->offline() || move->directory != directory->path) continue;
      if (wanted && !wanted->contains({partition->topic(), partition->index()})) continue;
      moving[partition->topic()].emplace_back(partition, move->log.get());
      by_topic[partition->topic()];
    }
    for (const auto& [name, partitions] : by_topic) {
      auto& topic = result.topics.emplace_back();
      topic.name = name;
      for (auto* partition : partitions) {
        auto& described = topic.partitions.emplace_back();
        described.partition_index = partition->index();
        described.partition_size = static_cast<int64_t>(partition->log()->segments().bytes());
        described.offset_lag = std::max<int64_t>(0, partition->high_watermark() - partition->log()->log_end_offset());
        if (const store::RemoteTier* tier = broker.partitions().remote_tier(); tier && request->version() >= 2) {
          wire::add_obstacle(described.unknown_tagged_fields, wire::restart_obstacle_tag, tier->restart_obstacle(*partition));
          wire::add_obstacle(described.unknown_tagged_fields, wire::upload_obstacle_tag, tier->upload_obstacle(*partition));
        }
      }
      for (const auto& [partition, copy] : moving[name]) {
        topic.partitions.push_back({.partition_index = partition->index(),
                                    .partition_size = static_cast<int64_t>(copy->segments().bytes()),
                                    .offset_lag = std::max<int64_t>(0, partition->log()->log_end_offset() - copy->log_end_offset()),
                                    .is_future_key = true});
      }
    }
  }
  reply(*request, response);
}

}  // namespace

void handle_describe_log_dirs(Broker& broker, RequestPtr request, wire::DescribeLogDirsRequest& body) {
  WantedReplicas wanted;
  if (body.topics) {
    wanted.emplace();
    for (const auto& topic : *body.topics) {
      for (const int32_t index : topic.partitions) wanted->emplace(topic.topic, index);
    }
  }
  const auto details_request = std::ranges::find(body.unknown_tagged_fields, wire::directory_details_tag, &wire::RawTaggedField::tag);
  if (details_request == body.unknown_tagged_fields.end()) return reply_with_log_dirs(broker, request, wanted, {}, {});
  const std::string_view listed_path = as_text(details_request->bytes);
  DetailsByDirectory details = details_of_all(broker, listed_path);
  const auto* listed = broker.partitions().directories().named_by_client(listed_path);
  if (!listed || !details[listed->path]) return reply_with_log_dirs(broker, request, wanted, details, {});
  // The balancer takes a replica of the listed directory as proof that its records are there.
  std::vector<Partition*> replicas = online_replicas(broker, wanted);
  std::erase_if(replicas, [&](const Partition* partition) { return partition->directory() != listed->path; });
  store::find_missing_segments(broker.context(), broker.partitions(), listed->path, replicas,
                               [&broker, request = std::move(request), wanted = std::move(wanted), details = std::move(details)](const auto& incomplete) {
                                 reply_with_log_dirs(broker, request, wanted, details, incomplete);
                               });
}

}  // namespace castellan::broker
