// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/integrity/manifest_format.h"

#include "common/base/crc32c.h"

namespace castellan::log {

namespace {

// These numbers reach the disk.
constexpr int16_t manifest_version = 0;
constexpr size_t manifest_header_size = 4 + 2 + 8 + 3 * 4;
constexpr uint64_t manifest_segment_size = 4 * 8 + 1 + 2 * 4;
constexpr uint64_t manifest_epoch_size = 4 + 8;
constexpr uint64_t manifest_damage_size = 8;

template <class... Fields>
void put_fields(Bytes& bytes, Fields... fields) {
  const auto put = [&bytes](auto field) {
    bytes.resize(bytes.size() + sizeof field);
    store_big_endian(bytes.data() + bytes.size() - sizeof field, field);
  };
  (put(fields), ...);
}

// The caller has checked the size.
template <class T>
T take_field(BytesView& bytes) {
  return load_big_endian<T>(std::exchange(bytes, bytes.subspan(sizeof(T))).data());
}

}  // namespace

Bytes encode_manifest(const ManifestContent& content) {
  Bytes bytes;
  put_fields(bytes, uint32_t{0}, manifest_version, content.synced_end, static_cast<uint32_t>(content.segments.size()),
             static_cast<uint32_t>(content.epochs.size()), static_cast<uint32_t>(content.damaged.size()));
  for (const auto& [base, segment] : content.segments) {
    put_fields(bytes, base, segment.end_offset, segment.size, segment.largest_timestamp,
               segment.transaction_index_checksum, segment.digest.value_or(0),
               static_cast<uint8_t>(segment.digest.has_value()));
  }
  for (const EpochEntry& entry : content.epochs) put_fields(bytes, entry.epoch, entry.start_offset);
  for (const int64_t base : content.damaged) put_fields(bytes, base);
  store_big_endian(bytes.data(), crc32c(BytesView(bytes).subspan(sizeof(uint32_t))));
  return bytes;
}

Result<ManifestContent> decode_manifest(BytesView bytes) {
  ManifestContent content;
  if (bytes.empty()) return content;
  const auto corrupt = [](std::string_view why) { return fail(ErrorCode::CORRUPT_MESSAGE, "{}", why); };
  if (bytes.size() < manifest_header_size) return corrupt("it ends inside its header");
  if (const auto stored = take_field<uint32_t>(bytes); stored != crc32c(bytes)) return corrupt("its checksum is wrong");
  if (take_field<int16_t>(bytes) != manifest_version) return corrupt("a later release has written it");
  content.synced_end = take_field<int64_t>(bytes);
  const auto segments = take_field<uint32_t>(bytes);
  const auto epochs = take_field<uint32_t>(bytes);
  const auto damaged = take_field<uint32_t>(bytes);
  if (bytes.size() != segments * manifest_segment_size + epochs * manifest_epoch_size + damaged * manifest_damage_size)
    return corrupt("its size does not fit its header");
  int64_t end_before = 0;
  for (uint32_t i = 0; i < segments; ++i) {
    SealedSegment segment;
    segment.base_offset = take_field<int64_t>(bytes);
    segment.end_offset = take_field<int64_t>(bytes);
    segment.size = take_field<uint64_t>(bytes);
    segment.largest_timestamp = take_field<int64_t>(bytes);
    segment.transaction_index_checksum = take_field<uint32_t>(bytes);
    segment.digest = take_field<uint32_t>(bytes);
    if (take_field<uint8_t>(bytes) == 0) segment.digest.reset();
    if (segment.base_offset < end_before || segment.end_offset <= segment.base_offset ||
        segment.end_offset > content.synced_end)
      return corrupt("its offsets are out of order");
    end_before = segment.end_offset;
    content.segments[segment.base_offset] = segment;
  }
  for (uint32_t i = 0; i < epochs; ++i) {
    const auto epoch = take_field<int32_t>(bytes);
    content.epochs.push_back({epoch, take_field<int64_t>(bytes)});
  }
  for (uint32_t i = 0; i < damaged; ++i) content.damaged.insert(take_field<int64_t>(bytes));
  return content;
}

}  // namespace castellan::log
