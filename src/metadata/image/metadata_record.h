// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One record of the metadata log: any of the generated metadata messages and the version it is written in. On disk it is
// the value of a record, framed as protocol/wire/record_frame.h says (KIP-631).
//
//   TRY(auto record, decode_metadata_record(value));
//   TRY_VOID(apply(image, record, offset));
//   Bytes value = encode_metadata_record({.version = 0, .message = wire::NoOpRecord{}});

#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <variant>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/result.h"
#include "protocol/wire/any_metadata_record.h"

namespace castellan::wire {
class Writer;
}

namespace castellan::image {

struct MetadataRecord {
  int16_t version = 0;
  wire::AnyMetadataRecord message;

  friend bool operator==(const MetadataRecord&, const MetadataRecord&) = default;
};
using MetadataRecords = std::vector<MetadataRecord>;

// "PartitionRecord"
std::string_view record_name(const MetadataRecord& record);

// The value of a record. Errors: those of wire::decode_metadata_record.
Result<MetadataRecord> decode_metadata_record(BytesView value);
// The same into one that is used again and again.
Result<void> decode_metadata_record(BytesView value, MetadataRecord& record);
// CHECKs that the message can be said in its version: who makes a record chooses both.
Bytes encode_metadata_record(const MetadataRecord& record);
// Behind what is written already.
void encode_metadata_record(const MetadataRecord& record, wire::Writer& writer);

// Records as they go into the log, behind one another.
class EncodedRecords {
 public:
  EncodedRecords() = default;
  explicit EncodedRecords(std::span<const MetadataRecord> records);

  void replace_first(const MetadataRecord& record);
  size_t count() const { return ends_.size(); }
  BytesView value(size_t index) const { return BytesView(bytes_).subspan(begin(index), ends_[index] - begin(index)); }

 private:
  size_t begin(size_t index) const { return index == 0 ? 0 : ends_[index - 1]; }

  Bytes bytes_;
  std::vector<size_t> ends_;
};

}  // namespace castellan::image
