// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A tagged field of AllocateProducerIds, by which a broker asks only for a commit that confirms its lease. It is empty
// in the request. Castellan's controller then writes a NoOpRecord, and the field of its response has that record's
// offset. Apache Kafka and Castellan 1.1.0 ignore the field, and allocate a block. Values; any thread.

#pragma once

#include <algorithm>
#include <optional>
#include <span>

#include "common/base/bytes.h"
#include "protocol/wire/message.h"

namespace castellan::wire {

// This number is on the wire.
inline constexpr uint32_t lease_confirmation_tag = 17231;

inline RawTaggedField encode_confirmation_request() { return {.tag = lease_confirmation_tag}; }

inline bool asks_for_confirmation(std::span<const RawTaggedField> fields) {
  return std::ranges::contains(fields, lease_confirmation_tag, &RawTaggedField::tag);
}

inline RawTaggedField encode_confirmation_offset(int64_t offset) {
  RawTaggedField field{.tag = lease_confirmation_tag, .bytes = Bytes(sizeof offset)};
  store_big_endian(field.bytes.data(), offset);
  return field;
}

inline std::optional<int64_t> find_confirmation_offset(std::span<const RawTaggedField> fields) {
  const auto field = std::ranges::find(fields, lease_confirmation_tag, &RawTaggedField::tag);
  if (field == fields.end() || field->bytes.size() != sizeof(int64_t)) return std::nullopt;
  return load_big_endian<int64_t>(field->bytes.data());
}

}  // namespace castellan::wire
