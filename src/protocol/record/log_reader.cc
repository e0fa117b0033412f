// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "protocol/record/log_reader.h"

#define XXH_INLINE_ALL  // no library to link
#include <xxhash.h>

#include "protocol/record/old_format.h"

namespace castellan::record {
namespace {

template <class... Args>
std::unexpected<Error> corrupt(fmt::format_string<Args...> format, Args&&... args) {
  return fail(ErrorCode::CORRUPT_MESSAGE, format, std::forward<Args>(args)...);
}

// One message with nothing opened.
struct Message {
  std::array<uint8_t, batch_header_size> as_batch;
  size_t size = 0;
  std::optional<BytesView> key;
  std::optional<BytesView> value;

  BatchView header() const { return BatchView(as_batch); }
};

Result<std::optional<BytesView>> take_field(BytesView& left, const char* what) {
  if (left.size() < 4) return corrupt("a message ends before the length of its {}", what);
  const auto length = load_big_endian<int32_t>(left.data());
  left = left.subspan(4);
  if (length < 0) return std::nullopt;
  if (static_cast<size_t>(length) > left.size()) return corrupt("a message's {} of {} bytes ends after {}", what, length, left.size());
  const BytesView field = left.first(static_cast<size_t>(length));
  left = left.subspan(field.size());
  return field;
}

Result<size_t> size_of(BytesView bytes) {
  if (bytes.size() < old_message_size_min) return corrupt("{} bytes are too few for a message", bytes.size());
  const auto length = load_big_endian<int32_t>(bytes.data() + header::length);
  if (length < static_cast<int32_t>(old_message_size_min - batch_prefix_size)) return corrupt("a message cannot have length {}", length);
  const size_t size = batch_prefix_size + static_cast<size_t>(length);
  if (size > bytes.size()) return corrupt("a message of {} bytes ends after {}", size, bytes.size());
  if (const auto magic = static_cast<int8_t>(bytes[header::magic]); !is_old_magic(magic)) return corrupt("a message cannot have magic {} here", magic);
  return size;
}

Result<Message> parse(BytesView bytes) {
  Message message;
  TRY(message.size, size_of(bytes));
  message.as_batch = *old_header(bytes);
  // Format 1 has a timestamp behind the attributes.
  const size_t fields = old_header_size + (message.header().magic() == 0 ? 0 : 8);
  BytesView left = bytes.first(message.size).subspan(fields);
  TRY(message.key, take_field(left, "key"));
  TRY(message.value, take_field(left, "value"));
  return message;
}

// In format 0, the checksum of an LZ4 frame's header was computed over the wrong bytes (KIP-57). The message's own checksum covers that header.
Bytes with_standard_lz4_header(BytesView frame) {
  constexpr size_t flags_at = 4;
  constexpr uint8_t has_content_size = 0x08;
  Bytes corrected = to_bytes(frame);
  if (frame.size() <= flags_at) return corrected;
  const size_t checked = frame[flags_at] & has_content_size ? 10 : 2;
  if (frame.size() > flags_at + checked) corrected[flags_at + checked] = static_cast<uint8_t>(XXH32(&frame[flags_at], checked, 0) >> 8);
  return corrected;
}

}  // namespace

// Inner messages of format 0 have offsets of their own; those of format 1 count from 0, and the last one has the outer offset (KIP-31).
Result<void> OldMessageReader::open() {
  opened_ = true;
  TRY(const Message outer, parse(left_));
  left_ = left_.first(outer.size);
  if (outer.header().codec_number() == 0) return {};
  compressed_ = true;
  const int8_t magic = outer.header().magic();
  if (!outer.value) return corrupt("the compressed message at offset {} has no value", outer.header().base_offset());
  if (outer.header().codec_number() > static_cast<int>(Compression::lz4)) return corrupt("a message of format {} cannot have codec {}", magic, outer.header().codec_number());
  const Bytes corrected = magic == 0 && outer.header().compression() == Compression::lz4 ? with_standard_lz4_header(*outer.value) : Bytes();
  TRY(inner_, decompress(outer.header().compression(), corrected.empty() ? *outer.value : BytesView(corrected), inner_limit_));
  int64_t last_offset = -1;
  for (left_ = inner_; !left_.empty();) {
    TRY(const size_t size, size_of(left_));
    last_offset = load_big_endian<int64_t>(left_.data());
    left_ = left_.subspan(size);
  }
  if (last_offset < 0) return corrupt("the compressed message at offset {} holds none", outer.header().base_offset());
  if (magic == 1) {
    // Some producers left 0 in the outer one, and their broker did not look.
    if (outer.header().base_offset() != 0) first_offset_ = outer.header().base_offset() - last_offset;
    if (first_offset_ < 0) return corrupt("the compressed message at offset {} holds {} more", outer.header().base_offset(), last_offset);
    if (outer.header().timestamp_type() == TimestampType::log_append_time) append_time_ = outer.header().max_timestamp();
  }
  left_ = inner_;
  return {};
}

Result<bool> OldMessageReader::next(Record& record) {
  if (!opened_) TRY_VOID(open());
  if (left_.empty()) return false;
  TRY(const Message message, parse(left_));
  message_ = left_.first(message.size);
  left_ = left_.subspan(message.size);
  if (compressed_ && message.header().codec_number() != 0) return corrupt("a compressed message holds another compressed one, at its offset {}", message.header().base_offset());
  record = {};
  record.offset = first_offset_ + message.header().base_offset();
  record.timestamp = append_time_.value_or(message.header().max_timestamp());
  record.key = message.key;
  record.value = message.value;
  record.key_size = message.key ? static_cast<int32_t>(message.key->size()) : -1;
  record.value_size = message.value ? static_cast<int32_t>(message.value->size()) : -1;
  return true;
}

Result<bool> LogReader::next_batch() {
  records_.reset();
  old_.reset();
  if (bytes_.size() <= header::magic) return false;
  if (!is_old_magic(static_cast<int8_t>(bytes_[header::magic]))) {
    BatchScanner scanner(bytes_);
    TRY(batch_, scanner.next());
    if (!batch_) return false;
    bytes_ = scanner.remaining();
    records_ = std::make_unique<RecordReader>(*batch_, detail_);
    return true;
  }
  const auto length = load_big_endian<int32_t>(bytes_.data() + header::length);
  if (length > 0 && static_cast<size_t>(length) > bytes_.size() - batch_prefix_size) return false;
  TRY(const size_t size, size_of(bytes_));
  old_header_ = *old_header(bytes_);
  old_ = std::make_unique<OldMessageReader>(bytes_.first(size));
  bytes_ = bytes_.subspan(size);
  return true;
}

}  // namespace castellan::record
