// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/runtime/record_codec.h"

#include "common/base/check.h"
#include "protocol/wire/codec.h"

namespace castellan::runtime {

Bytes encode_behind(int16_t prefix, const wire::MessageInfo& info, const void* message, int16_t version) {
  wire::Writer writer;
  writer.put<int16_t>(prefix);
  const auto written = wire::encode_message(info, message, version, writer);
  CHECK(written.has_value(), "{}", written.error().message);
  return writer.take_bytes();
}

Result<int16_t> prefix_of(BytesView bytes) {
  if (bytes.size() >= sizeof(int16_t)) return load_big_endian<int16_t>(bytes.data());
  return fail(ErrorCode::CORRUPT_MESSAGE, "a record's key or value of {} bytes has no version", bytes.size());
}

Result<void> decode_behind_prefix(BytesView bytes, const wire::MessageInfo& info, void* message, int16_t version) {
  TRY_VOID(prefix_of(bytes));
  wire::Reader reader(bytes.subspan(sizeof(int16_t)), wire::DecodeMode::LENIENT);
  if (auto read = wire::decode_message(info, message, version, reader); !read)
    return fail(ErrorCode::CORRUPT_MESSAGE, "{}", read.error().message);
  return {};
}

}  // namespace castellan::runtime
