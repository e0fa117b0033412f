// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "protocol/wire/directory_reports.h"

#include <algorithm>

#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

namespace castellan::wire {

namespace {

// The limits keep the balancer's sums from an overflow. A larger size is reported as the limit.
constexpr int64_t max_directory_bytes = int64_t{1} << 52;
constexpr size_t max_reported_directories = 512;

void put_directory_size(Writer& writer, int64_t bytes) { writer.put(std::min(bytes, max_directory_bytes)); }

bool get_directory_size(Reader& reader, int64_t& bytes) {
  return reader.get(bytes) && bytes >= 0 && bytes <= max_directory_bytes;
}

bool get_directory_load(Reader& reader, DirectoryLoad& load) {
  int8_t accepts_replicas = 0;
  if (!reader.get(accepts_replicas)) return false;
  load.accepts_replicas = accepts_replicas != 0;
  for (int64_t* bytes :
       {&load.total_bytes, &load.free_bytes, &load.reserved_bytes, &load.deleted_bytes, &load.replica_bytes}) {
    if (!get_directory_size(reader, *bytes)) return false;
  }
  uint32_t copies = 0;
  if (!reader.get_varint(copies)) return false;
  for (TopicIdPartition id; copies > 0; --copies) {
    if (!reader.get_uuid(id.topic.value) || !reader.get(id.index) || !get_directory_size(reader, load.copies[id]))
      return false;
  }
  return true;
}

}  // namespace

RawTaggedField encode_directory_loads(std::span<const DirectoryLoad> loads) {
  Writer writer;
  for (const DirectoryLoad& load : loads) {
    writer.put(static_cast<int8_t>(load.accepts_replicas));
    for (const int64_t bytes :
         {load.total_bytes, load.free_bytes, load.reserved_bytes, load.deleted_bytes, load.replica_bytes})
      put_directory_size(writer, bytes);
    writer.put_varint(static_cast<uint32_t>(load.copies.size()));
    for (const auto& [id, bytes] : load.copies) {
      writer.put_uuid(id.topic.value);
      writer.put(id.index);
      put_directory_size(writer, bytes);
    }
  }
  return {.tag = directory_loads_tag, .bytes = writer.take_bytes()};
}

std::optional<std::vector<DirectoryLoad>> decode_directory_loads(std::span<const RawTaggedField> fields) {
  const auto field = std::ranges::find(fields, directory_loads_tag, &RawTaggedField::tag);
  if (field == fields.end()) return std::nullopt;
  std::vector<DirectoryLoad> loads;
  for (Reader reader(field->bytes); reader.remaining() > 0;) {
    if (loads.size() == max_reported_directories || !get_directory_load(reader, loads.emplace_back()))
      return std::nullopt;
  }
  return loads;
}

RawTaggedField encode_directory_details(const DirectoryDetails& details) {
  Writer writer;
  put_directory_size(writer, details.deleted_bytes);
  for (const std::string& folder : details.folders) {
    writer.put_varint(static_cast<uint32_t>(folder.size()));
    writer.put_text(folder);
  }
  return {.tag = directory_details_tag, .bytes = writer.take_bytes()};
}

std::optional<DirectoryDetails> decode_directory_details(std::span<const RawTaggedField> fields) {
  const auto field = std::ranges::find(fields, directory_details_tag, &RawTaggedField::tag);
  if (field == fields.end()) return std::nullopt;
  Reader reader(field->bytes);
  DirectoryDetails details;
  if (!get_directory_size(reader, details.deleted_bytes)) return std::nullopt;
  while (reader.remaining() > 0) {
    uint32_t size = 0;
    BytesView name;
    if (!reader.get_varint(size) || !reader.get_view(size, name)) return std::nullopt;
    details.folders.emplace_back(as_text(name));
  }
  return details;
}

}  // namespace castellan::wire
