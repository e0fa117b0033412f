// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/format/keys.h"

#include "common/base/varint.h"

namespace castellan::objects {
namespace {

// These numbers are in __remote_log_metadata.
enum Tag : uint32_t { size_tag = 0, prefix_tag = 1, name_tag = 2 };

void append_varint(Bytes& to, uint64_t value) {
  uint8_t bytes[10];
  to.insert(to.end(), bytes, bytes + put_varint(bytes, value));
}

void append_field(Bytes& to, Tag tag, uint64_t number, std::string_view text = {}) {
  append_varint(to, tag);
  append_varint(to, varint_size(number) + text.size());
  append_varint(to, number);
  to.insert(to.end(), text.begin(), text.end());
}

Result<uint64_t> take_varint(BytesView& from) {
  uint64_t value = 0;
  const size_t size = get_varint64(from, value);
  if (size == 0) return fail(ErrorCode::CORRUPT_MESSAGE, "the custom metadata ends inside a number");
  from = from.subspan(size);
  return value;
}

Result<BytesView> take_bytes(BytesView& from, uint64_t size) {
  if (size > from.size()) return fail(ErrorCode::CORRUPT_MESSAGE, "the custom metadata ends inside a field");
  return std::exchange(from, from.subspan(size)).first(size);
}

std::string file_stem(const catalog::RemoteSegment& segment) {
  return fmt::format("/{:020}-{}", segment.start_offset, segment.id);
}

}  // namespace

std::optional<Bytes> encode_custom_metadata(const CustomMetadata& metadata) {
  const int count = metadata.stored_bytes.has_value() + metadata.prefix.has_value() + metadata.name.has_value();
  if (count == 0) return std::nullopt;
  Bytes bytes;
  append_varint(bytes, count);
  if (metadata.stored_bytes) append_field(bytes, size_tag, zigzag(*metadata.stored_bytes));
  if (metadata.prefix) append_field(bytes, prefix_tag, metadata.prefix->size() + 1, *metadata.prefix);
  if (metadata.name) append_field(bytes, name_tag, metadata.name->size() + 1, *metadata.name);
  return bytes;
}

Result<CustomMetadata> decode_custom_metadata(BytesView bytes) {
  CustomMetadata metadata;
  TRY(const uint64_t count, take_varint(bytes));
  for (uint64_t i = 0; i < count; ++i) {
    TRY(const uint64_t tag, take_varint(bytes));
    TRY(const uint64_t size, take_varint(bytes));
    TRY(BytesView field, take_bytes(bytes, size));
    if (tag > name_tag) continue;
    TRY(const uint64_t number, take_varint(field));
    if (tag == size_tag) {
      metadata.stored_bytes = unzigzag(number);
      continue;
    }
    TRY(const BytesView text, take_bytes(field, number - 1));
    (tag == prefix_tag ? metadata.prefix : metadata.name) = as_text(text);
  }
  return metadata;
}

std::string partition_folder(std::string_view topic, const TopicIdPartition& partition) {
  return fmt::format("{}-{}/{}", topic, partition.topic, partition.index);
}

std::string segment_name(const catalog::RemoteSegment& segment) {
  return partition_folder(segment.topic, segment.partition) + file_stem(segment);
}

std::string key_stem(const catalog::RemoteSegment& segment, std::string_view configured_prefix) {
  CustomMetadata recorded;
  if (segment.custom_metadata) recorded = decode_custom_metadata(*segment.custom_metadata).value_or(recorded);
  if (!recorded.name || !recorded.name->ends_with(file_stem(segment))) recorded.name = segment_name(segment);
  return recorded.prefix.value_or(std::string(configured_prefix)) + *recorded.name;
}

}  // namespace castellan::objects
