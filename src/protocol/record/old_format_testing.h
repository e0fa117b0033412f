// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// For tests: messages as clients and brokers made them before 0.11.

#pragma once

#include <zlib.h>

#include <optional>
#include <string_view>

#include "protocol/record/batch.h"
#include "protocol/record/compression.h"

namespace castellan::record {

struct OldMessage {
  int64_t offset = 0;
  int8_t magic = 1;
  std::optional<std::string_view> key;
  std::optional<std::string_view> value;
  int64_t timestamp = -1;
  int attributes = 0;
};

inline Bytes old_message(const OldMessage& message) {
  Bytes bytes(message.magic == 0 ? 18 : 26);
  bytes[16] = static_cast<uint8_t>(message.magic);
  bytes[17] = static_cast<uint8_t>(message.attributes);
  if (message.magic == 1) store_big_endian<int64_t>(bytes.data() + 18, message.timestamp);
  for (const auto& field : {message.key, message.value}) {
    const size_t at = bytes.size();
    bytes.resize(at + 4);
    store_big_endian<int32_t>(bytes.data() + at, field ? static_cast<int32_t>(field->size()) : -1);
    if (field) bytes.insert(bytes.end(), field->begin(), field->end());
  }
  store_big_endian<int64_t>(bytes.data(), message.offset);
  store_big_endian<int32_t>(bytes.data() + 8, static_cast<int32_t>(bytes.size() - 12));
  store_big_endian<uint32_t>(bytes.data() + 12, static_cast<uint32_t>(::crc32(0, bytes.data() + 16, static_cast<uInt>(bytes.size() - 16))));
  return bytes;
}

// One that holds others. `outer` says its offset, format and timestamp.
inline Bytes old_compressed(OldMessage outer, Compression codec, std::initializer_list<Bytes> inner) {
  Bytes held;
  for (const auto& message : inner) held.insert(held.end(), message.begin(), message.end());
  const Bytes value = compress(codec, held);
  outer.value = as_text(value);
  outer.attributes |= static_cast<int>(codec);
  return old_message(outer);
}

}  // namespace castellan::record
