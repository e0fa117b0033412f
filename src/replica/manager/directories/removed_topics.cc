// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/directories/removed_topics.h"

#include <algorithm>
#include <functional>

#include "common/logging/logger.h"
#include "metadata/image/metadata_batch.h"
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

std::set<TopicId> find_removed_topics(io::FileSystem& files, const std::string& metadata_folder, Offset end,
                                      const std::set<TopicId>& candidates) {
  std::set<TopicId> removed;
  const auto read = visit_metadata_log(files, metadata_folder, end, [&](const image::MetadataRecord& record) {
    const auto* removal = std::get_if<wire::RemoveTopicRecord>(&record.message);
    if (removal && candidates.contains(TopicId{removal->topic_id})) removed.emplace(removal->topic_id);
  });
  if (read) return removed;
  logging::server.warn("stray folders are kept, because the metadata log cannot be read: {}", read.error().message);
  return {};
}

}  // namespace castellan::store
