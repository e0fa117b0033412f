// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "protocol/record/up_convert.h"

#include "protocol/record/builder.h"
#include "protocol/record/log_reader.h"
#include "protocol/record/old_format.h"

namespace castellan::record {

Result<Bytes> up_convert(BytesView message, int64_t min_offset) {
  const auto header_bytes = old_header(message);
  if (!header_bytes || !old_checksum_valid(message))
    return fail(ErrorCode::CORRUPT_MESSAGE, "the message has a wrong checksum");
  const BatchView outer(*header_bytes);
  const int64_t last_offset = outer.last_offset();
  OldMessageReader reader(message);
  Record record;
  TRY(bool has_record, reader.next(record));
  BatchOptions options{.base_offset = std::max(record.offset, min_offset), .compression = outer.compression()};
  if (outer.timestamp_type() == TimestampType::log_append_time) options.log_append_time = outer.max_timestamp();
  BatchBuilder builder(options);
  while (has_record) {
    if (record.offset < min_offset || record.offset > last_offset || last_offset - record.offset > INT32_MAX) {
      return fail(ErrorCode::CORRUPT_MESSAGE, "the message has a record with offset {}, outside of {} to {}",
                  record.offset, min_offset, last_offset);
    }
    builder.append_record(record.offset, record);
    min_offset = record.offset + 1;
    TRY(has_record, reader.next(record));
  }
  return builder.finish(last_offset);
}

}  // namespace castellan::record
