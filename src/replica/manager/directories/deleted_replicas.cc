// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/directories/deleted_replicas.h"

#include <algorithm>
#include <functional>

#include "common/logging/logger.h"
#include "metadata/image/metadata_batch.h"
#include "metadata/image/partition.h"
#include "protocol/record/batch.h"

namespace castellan::store {

namespace {

using MetadataVisitor = std::function<void(const image::MetadataRecord&)>;

// False when it has reached `end`. What lies behind that offset is not committed, and may be changing.
Result<bool> visit_metadata_segment(const io::File& file, Offset end, const MetadataVisitor& visit) {
  TRY(const uint64_t size, file.size());
  Bytes bytes;
  for (uint64_t position = 0; position + record::batch_header_size <= size; position += bytes.size()) {
    bytes.resize(record::batch_header_size);
    TRY_VOID(file.read_at(position, bytes));
    const record::BatchView header(bytes);
    if (header.base_offset() >= end.value) return false;
    bytes.resize(std::min<uint64_t>(header.size(), size - position));
    TRY_VOID(file.read_at(position, bytes));
    TRY(const auto batch, record::check_batch(bytes));
    TRY_VOID(image::visit_metadata_batch(batch, [&](const image::MetadataRecord& record, Offset) { visit(record); }));
  }
  return true;
}

Result<void> visit_metadata_log(io::FileSystem& files, const std::string& folder, Offset end,
                                const MetadataVisitor& visit) {
  TRY(const auto entries, files.list(folder));
  for (const io::DirectoryEntry& entry : entries) {
    if (!entry.name.ends_with(".log")) continue;
    TRY(const auto file, files.open(io::join(folder, entry.name), io::OpenMode::read_only));
    TRY(const bool more, visit_metadata_segment(*file, end, visit));
    if (!more) break;
  }
  return {};
}

}  // namespace

std::set<TopicIdPartition> find_deleted_replicas(io::FileSystem& files, const std::string& metadata_folder, Offset end,
                                                 NodeId self, const std::set<TopicIdPartition>& candidates) {
  std::set<TopicIdPartition> assigned, deleted;
  std::set<TopicIdPartition> overruled;  // by an unclean election, and this replica has not been in sync since
  const auto note_replicas = [&](const TopicIdPartition& id, const std::vector<int32_t>& replicas) {
    if (!candidates.contains(id)) return;
    if (std::ranges::contains(replicas, self.value)) {
      assigned.insert(id);
      deleted.erase(id);
    } else if (assigned.contains(id) && !overruled.contains(id)) {
      deleted.insert(id);
    }
  };
  const auto read = visit_metadata_log(files, metadata_folder, end, [&](const image::MetadataRecord& record) {
    if (const auto* created = std::get_if<wire::PartitionRecord>(&record.message)) {
      note_replicas({TopicId{created->topic_id}, created->partition_id}, created->replicas);
    } else if (const auto* change = std::get_if<wire::PartitionChangeRecord>(&record.message)) {
      const TopicIdPartition id{TopicId{change->topic_id}, change->partition_id};
      if (change->removing_replicas && std::ranges::contains(*change->removing_replicas, self.value))
        assigned.insert(id);
      const bool is_unclean =
          change->leader_recovery_state == static_cast<int8_t>(image::LeaderRecoveryState::RECOVERING);
      if (is_unclean && candidates.contains(id)) overruled.insert(id);
      if (change->isr && std::ranges::contains(*change->isr, self.value)) overruled.erase(id);
      if (change->replicas) note_replicas(id, *change->replicas);
    } else if (const auto* removal = std::get_if<wire::RemoveTopicRecord>(&record.message)) {
      const TopicId topic{removal->topic_id};
      deleted.insert(candidates.lower_bound({topic, 0}), candidates.upper_bound({topic, INT32_MAX}));
    }
  });
  if (read) return deleted;
  logging::server.warn("stray folders are kept, because the metadata log cannot be read: {}", read.error().message);
  return {};
}

}  // namespace castellan::store
