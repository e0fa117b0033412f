// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/dropped_epochs.h"

#include <ranges>
#include <set>

#include "common/base/prng.h"
#include "log/directory/directory.h"
#include "log/directory/partition_metadata.h"
#include "log/segment.h"
#include "log/segment_scan.h"
#include "metadata/image/apply.h"
#include "metadata/quorum/metadata_changes.h"

namespace castellan::quorum {
namespace {

std::optional<image::PartitionKey> partition_of(const image::MetadataRecord& record) {
  if (const auto* whole = std::get_if<wire::PartitionRecord>(&record.message))
    return image::PartitionKey{TopicId{whole->topic_id}, whole->partition_id};
  if (const auto* change = std::get_if<wire::PartitionChangeRecord>(&record.message))
    return image::PartitionKey{TopicId{change->topic_id}, change->partition_id};
  return std::nullopt;
}

// Returns -1 without records. The epoch checkpoint can lag behind the segments after a crash.
Result<int32_t> read_last_epoch(io::FileSystem& files, const std::string& folder) {
  TRY(const auto entries, files.list(folder));
  int32_t epoch = -1;
  for (const auto& entry : std::views::reverse(entries)) {
    const auto base = log::parse_segment_file_name(entry.name);
    if (!base || entry.name != log::segment_file_name(*base, log::log_suffix)) continue;
    TRY(const auto file, files.open(io::join(folder, entry.name), io::OpenMode::read_only));
    TRY(const uint64_t size, file->size());
    log::SegmentScanner scanner(*file, 0, size, *base, *base, INT64_MAX, log::ScanDepth::headers);
    TRY_VOID(scanner.for_each([&](const record::BatchView& batch) { epoch = std::max(epoch, batch.leader_epoch()); }));
    if (epoch >= 0) break;
  }
  return epoch;
}

// Returns the folder's topic id. A full disk or a power failure can tear that of a new folder, which has no records.
Result<std::optional<TopicId>> read_topic_of_records(io::FileSystem& files, const std::string& folder) {
  auto topic = log::read_partition_metadata(files, folder);
  if (topic || topic.error().code != ErrorCode::CORRUPT_MESSAGE) return topic;
  TRY(const int32_t last_epoch, read_last_epoch(files, folder));
  if (last_epoch >= 0) return unexpected(topic.error());
  return std::nullopt;
}

Result<void> set_aside_in(io::FileSystem& files, const std::string& path, const std::vector<std::string>& folders,
                          Prng& names) {
  TRY(const auto directory, log::LogDirectory::open(files, path));
  TRY_VOID(directory->begin());
  for (const log::PartitionFolder& folder : directory->folders()) {
    const std::string from = io::join(path, folder.name);
    if (!std::ranges::binary_search(folders, from)) continue;
    TRY_VOID(
        files.rename(from, io::join(path, log::folder_name(folder.partition, log::FolderKind::stray, names.uuid()))));
    directory->forget(folder.partition);
  }
  // The journal keeps its entries. The broker then reports these folders as lost, and no election waits for the strays.
  TRY_VOID(files.sync_directory(path));
  const auto purge = directory->begin_purge();
  return purge ? purge->run() : Result<void>{};
}

}  // namespace

DroppedEpochs epochs_begun_by(std::span<const StoredBatch> tail, const image::Image& before, Leaders leaders) {
  DroppedEpochs epochs;
  image::Image running = before;
  std::set<NodeId> unfenced;
  for (const StoredBatch& batch : tail) {
    for (const image::MetadataRecord& record : batch.records) {
      if (const NodeId broker = unfenced_broker(record); broker != no_node) unfenced.insert(broker);
      const auto key = partition_of(record);
      // No other history has the id of a new topic.
      if (!key || !before.topics.topic(key->topic) || !image::apply(running, record, batch.base)) continue;
      const image::Partition* old = before.topics.partition(*key);
      const image::Partition& now = *running.topics.partition(*key);
      if (now.leader() == no_node || (old && now.leader_epoch() <= old->leader_epoch())) continue;
      if (old && old->replicas().size() == 1 && std::ranges::equal(old->replicas(), now.replicas())) continue;
      if (leaders == Leaders::all || unfenced.contains(now.leader())) epochs.emplace(*key, now.leader_epoch().value);
    }
  }
  return epochs;
}

DroppedEpochs epochs_begun_after_creation(const StoredLog& log) {
  DroppedEpochs epochs;
  Uuid last_created_topic;
  for (const StoredBatch& batch : log.batches) {
    for (const image::MetadataRecord& record : batch.records) {
      if (const auto* topic = std::get_if<wire::TopicRecord>(&record.message)) last_created_topic = topic->topic_id;
      const auto* added = std::get_if<wire::PartitionRecord>(&record.message);
      const auto* change = std::get_if<wire::PartitionChangeRecord>(&record.message);
      const bool is_added_later = added && added->partition_epoch == 0 && added->topic_id != last_created_topic;
      if (!added && !std::holds_alternative<wire::ConfigRecord>(record.message) &&
          !std::holds_alternative<wire::TopicRecord>(record.message))
        last_created_topic = {};
      if (is_added_later) epochs.emplace(*partition_of(record), 0);
      if (change && change->replicas) epochs.emplace(*partition_of(record), 1);
    }
  }
  for (const auto& [id, topic] : log.image.topics.by_id) {
    for (const auto& [index, partition] : topic.partitions) {
      const bool may_be_replicated = partition.replicas().size() > 1 || log.start().value > 0;
      if (may_be_replicated && partition.leader_epoch().value > 0) epochs.emplace(image::PartitionKey{id, index}, 1);
    }
  }
  return epochs;
}

Result<std::vector<std::string>> find_folders_with_epochs(io::FileSystem& files,
                                                          const std::vector<std::string>& log_dirs,
                                                          const DroppedEpochs& epochs) {
  std::vector<std::string> folders;
  if (epochs.empty()) return folders;
  for (const std::string& path : log_dirs) {
    if (!files.is_directory(path)) {
      return fail(ErrorCode::KAFKA_STORAGE_ERROR,
                  "the log directory {} is missing, so its replicas cannot be checked. Mount it, or remove it from "
                  "log.dirs if its disk is lost. Nothing was changed",
                  path);
    }
    TRY(const auto directory, log::LogDirectory::open(files, path));
    for (const log::PartitionFolder& folder : directory->folders()) {
      // The copy of a move can become the replica.
      if (folder.kind != log::FolderKind::live && folder.kind != log::FolderKind::future) continue;
      const std::string folder_path = io::join(path, folder.name);
      TRY(const auto topic, read_topic_of_records(files, folder_path));
      const auto dropped = topic ? epochs.find({*topic, folder.partition.partition}) : epochs.end();
      if (dropped == epochs.end()) continue;
      TRY(const int32_t last_epoch, read_last_epoch(files, folder_path));
      if (last_epoch >= dropped->second) folders.push_back(folder_path);
    }
  }
  std::ranges::sort(folders);
  return folders;
}

Result<void> set_folders_aside(io::FileSystem& files, const std::vector<std::string>& log_dirs,
                               const std::vector<std::string>& folders, WallTime now) {
  Prng names(static_cast<uint64_t>(now.milliseconds));
  for (const std::string& path : log_dirs) {
    if (files.is_directory(path)) TRY_VOID(set_aside_in(files, path, folders, names));
  }
  return {};
}

std::string strays_text(const std::vector<std::string>& folders) {
  if (folders.empty()) return {};
  std::string text =
      "These folders have records of leader epochs that are given up. Each becomes a stray, and its partition is "
      "copied again. Those records are no longer served. doc/operations/runbooks/stray-replicas.md says how to "
      "produce them again:\n";
  for (const std::string& folder : folders) text += fmt::format("  {}\n", folder);
  return text;
}

}  // namespace castellan::quorum
