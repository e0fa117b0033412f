// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/produce/produce_shape.h"

#include "protocol/record/batch.h"

namespace castellan::broker {

bool is_transactional(BytesView records) {
  return records.size() >= record::batch_header_size && records[record::header::magic] == record::current_magic &&
         record::BatchView(records).is_transactional();
}

ErrorCode check_shape(const wire::Records& records, int16_t version, std::string& message) {
  const auto bad = [&](std::string text) {
    message = std::move(text);
    return ErrorCode::INVALID_RECORD;
  };
  if (records.is_null || records.view.empty()) return bad(fmt::format("Produce requests with version {} must have a record batch", version));
  size_t position = 0;
  int count = 0;
  while (records.view.size() - position >= record::batch_prefix_size + 5) {
    const auto rest = records.view.subspan(position);
    const auto length = load_big_endian<int32_t>(rest.data() + record::header::length);
    const auto magic = static_cast<int8_t>(rest[record::header::magic]);
    if (length < 14 || magic < 0 || magic > record::current_magic) {
      message = fmt::format("a batch of length {} and magic {}", length, magic);
      return ErrorCode::CORRUPT_MESSAGE;
    }
    const size_t size = record::batch_prefix_size + static_cast<size_t>(length);
    if (size > rest.size()) break;
    if (++count == 1) {
      if (magic != record::current_magic) {
        return bad(fmt::format("Produce version {} needs record batches with magic 2. Upgrade the client", version));
      }
      if (size >= record::batch_header_size && version < 7 && record::BatchView(rest).codec_number() == 4) {
        message = "zstd needs Produce version 7 or later. Upgrade the client, or use another codec";
        return ErrorCode::UNSUPPORTED_COMPRESSION_TYPE;
      }
    } else {
      return bad(fmt::format("Produce version {} takes one record batch for each partition, and this request has more", version));
    }
    position += size;
  }
  if (count == 0) return bad(fmt::format("Produce version {} takes one record batch for each partition, and this request has none", version));
  return ErrorCode::NONE;
}

}  // namespace castellan::broker
