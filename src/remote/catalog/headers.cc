// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/catalog/headers.h"

#include <array>
#include <utility>

namespace castellan::catalog {

namespace {

constexpr std::string_view log_start_key = "castellan.log.start";
constexpr std::string_view deletion_key = "castellan.deletion";
constexpr size_t log_start_bytes = sizeof(int64_t) + sizeof(int32_t);

}  // namespace

void append_record(record::BatchBuilder& batch, int64_t timestamp, BytesView value, const Headers& headers) {
  std::vector<record::Header> encoded;
  std::array<uint8_t, log_start_bytes> start{};
  if (headers.log_start) {
    store_big_endian(start.data(), headers.log_start->offset);
    store_big_endian(start.data() + sizeof(int64_t), headers.log_start->leader_epoch);
    encoded.push_back({log_start_key, BytesView(start)});
  }
  const std::array cause{std::to_underlying(headers.deletion)};
  if (headers.deletion != DeletionCause::unknown) encoded.push_back({deletion_key, BytesView(cause)});
  batch.append(timestamp, std::nullopt, value, encoded);
}

Headers decode_headers(const record::Record& record) {
  Headers headers;
  for (const record::Header& header : record.headers()) {
    const BytesView value = header.value.value_or(BytesView());
    if (header.key == log_start_key && value.size() == log_start_bytes) {
      const LogStart start{load_big_endian<int64_t>(value.data()),
                           load_big_endian<int32_t>(value.data() + sizeof(int64_t))};
      if (start.offset >= 0 && start.leader_epoch >= 0) headers.log_start = start;
    } else if (header.key == deletion_key && value.size() == 1 &&
               value[0] <= std::to_underlying(DeletionCause::topic_deleted)) {
      headers.deletion = static_cast<DeletionCause>(value[0]);
    }
  }
  return headers;
}

}  // namespace castellan::catalog
