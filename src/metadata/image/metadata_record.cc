// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/image/metadata_record.h"

#include "common/base/check.h"
#include "protocol/wire/record_frame.h"

namespace castellan::image {

std::string_view record_name(const MetadataRecord& record) { return wire::info_of(record.message).name; }

Result<MetadataRecord> decode_metadata_record(BytesView value) {
  MetadataRecord record;
  TRY_VOID(decode_metadata_record(value, record));
  return record;
}

Result<void> decode_metadata_record(BytesView value, MetadataRecord& record) {
  TRY(record.version, wire::decode_metadata_record(value, record.message));
  return {};
}

Bytes encode_metadata_record(const MetadataRecord& record) {
  auto bytes = wire::encode_metadata_record(record.message, record.version);
  CHECK(bytes.has_value(), "{}", bytes.error().message);
  return std::move(*bytes);
}

void encode_metadata_record(const MetadataRecord& record, wire::Writer& writer) {
  const auto written = wire::encode_metadata_record(wire::info_of(record.message), wire::address_of(record.message), record.version, writer);
  CHECK(written.has_value(), "{}", written.error().message);
}

EncodedRecords::EncodedRecords(std::span<const MetadataRecord> records) {
  wire::Writer writer;
  ends_.reserve(records.size());
  for (const MetadataRecord& record : records) {
    encode_metadata_record(record, writer);
    ends_.push_back(writer.size());
  }
  bytes_ = writer.take_bytes();
}

void EncodedRecords::replace_first(const MetadataRecord& record) {
  const Bytes value = encode_metadata_record(record);
  const size_t old_size = ends_.at(0);
  bytes_.erase(bytes_.begin(), bytes_.begin() + static_cast<ptrdiff_t>(old_size));
  bytes_.insert(bytes_.begin(), value.begin(), value.end());
  for (size_t& end : ends_) end = end - old_size + value.size();
}

}  // namespace castellan::image
