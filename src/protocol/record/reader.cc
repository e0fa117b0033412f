// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "protocol/record/reader.h"

#include <utility>

#include "common/base/saturating.h"
#include "common/base/varint.h"

namespace castellan::record {
namespace {

// Two blocks of LZ4, or one of zstd: the libraries then decompress in place, and the window stays in the processor's cache.
constexpr size_t window_step = 128 << 10;
// A stream that claims no more is decompressed at once. Producers' batches are at most this large by default.
constexpr size_t max_whole_window = 1 << 20;

// Windows are kept, since clearing a new one takes a tenth of the time that filling it does.
constexpr size_t max_idle_windows = 4;
thread_local std::vector<Bytes> idle_windows;

template <class... Args>
std::unexpected<Error> invalid(fmt::format_string<Args...> format, Args&&... args) {
  return fail(ErrorCode::INVALID_RECORD, format, std::forward<Args>(args)...);
}

std::unique_ptr<Decompressor> usual_decompressor(BatchView batch) {
  if (batch.codec_number() == 0 || batch.codec_number() > static_cast<int>(Compression::zstd)) return nullptr;
  return make_decompressor(batch.compression(), batch.payload());
}

// Reads bytes that are in memory. False for whatever is unusual or wrong.
struct Cursor {
  bool number(int32_t& value) {
    uint32_t raw = 0;
    for (int shift = 0; shift < 28 && at < end; shift += 7) {
      const uint8_t byte = *at++;
      raw |= (byte & 0x7fU) << shift;
      if (byte < 0x80) {
        value = static_cast<int32_t>(unzigzag(raw));
        return true;
      }
    }
    return false;
  }
  bool field(int32_t& bytes) {
    if (!number(bytes) || bytes > end - at) return false;
    bytes = std::max(bytes, -1);
    at += std::max(bytes, 0);
    return true;
  }
  bool header() {
    int32_t bytes = 0;
    return field(bytes) && bytes >= 0 && field(bytes);
  }

  const uint8_t* at;
  const uint8_t* end;
};

}  // namespace

std::vector<Header> Record::headers() const {
  std::vector<Header> result;
  BytesView left = header_bytes;
  const auto take = [&left]() -> std::optional<BytesView> {
    uint32_t raw = 0;
    left = left.subspan(get_varint32(left, raw));
    const int64_t size = unzigzag(raw);
    if (size < 0) return std::nullopt;
    const BytesView bytes = left.first(static_cast<size_t>(size));  // the reader has checked that it is there
    left = left.subspan(bytes.size());
    return bytes;
  };
  for (int32_t i = 0; i < header_count; ++i) {
    const auto key = take();
    const auto value = take();
    result.push_back({as_text(key.value_or(BytesView{})), value});
  }
  return result;
}

RecordReader::RecordReader(BatchView batch, Detail detail, size_t record_limit)
    : RecordReader(batch, usual_decompressor(batch), detail, record_limit) {}

RecordReader::RecordReader(BatchView batch, std::unique_ptr<Decompressor> decompressor, Detail detail, size_t record_limit)
    : batch_(batch), detail_(detail), record_limit_(record_limit), left_(batch.records_count()), more_(std::move(decompressor)) {
  const BytesView payload = batch.payload();
  if (batch.codec_number() == 0) {
    at_ = payload.data();
    end_ = at_ + payload.size();
  } else if (more_) {
    const size_t claimed = more_->claimed_size();
    step_ = claimed <= max_whole_window ? std::max(claimed, window_step) : window_step;
    if (idle_windows.empty()) return;
    buffer_ = std::move(idle_windows.back());
    idle_windows.pop_back();
  }
}

RecordReader::~RecordReader() {
  if (!buffer_.empty() && buffer_.size() <= max_whole_window && idle_windows.size() < max_idle_windows) idle_windows.push_back(std::move(buffer_));
}

RecordReader::RecordReader(RecordReader&&) noexcept = default;

Result<bool> RecordReader::need(size_t count) {
  size_t have = static_cast<size_t>(end_ - at_);
  if (have >= count) return true;
  if (!more_) return false;
  // What is left of the window moves to the front and the rest is filled up. The buffer grows as bytes really come, so that a
  // length that lies costs nothing.
  if (have) std::memmove(buffer_.data(), at_, have);
  while (have < count) {
    const size_t filled = std::max(step_, std::min(count, have * 2));
    if (buffer_.size() < filled) buffer_.resize(filled);
    auto got = more_->read(std::span(buffer_).subspan(have, filled - have));
    if (!got) return unexpected(std::move(got).error());
    if (*got == 0) break;
    have += *got;
  }
  at_ = buffer_.data();
  end_ = at_ + have;
  return have >= count;
}

Result<void> RecordReader::skip(size_t count) {
  for (;;) {
    const size_t step = std::min(count, static_cast<size_t>(end_ - at_));
    at_ += step;
    count -= step;
    if (count == 0) return {};
    TRY(const bool some, need(1));
    if (!some) return invalid("the records end inside a record");
  }
}

// A zig-zag number that lies within the `left` bytes that its record has still.
Result<int64_t> RecordReader::number(bool wide, size_t& left) {
  TRY_VOID(need(std::min<size_t>(left, wide ? 10 : 5)));  // within the record, so that views into it stay
  const BytesView window(at_, std::min(left, static_cast<size_t>(end_ - at_)));
  uint64_t value = 0;
  uint32_t narrow = 0;
  const size_t used = wide ? get_varint64(window, value) : get_varint32(window, narrow);
  if (used == 0) return invalid("found invalid record structure: a number that is cut off or too long");
  at_ += used;
  left -= used;
  return unzigzag(wide ? value : narrow);
}

Result<void> RecordReader::field(size_t& left, int32_t& size, std::optional<BytesView>* view, const char* what) {
  TRY(const int64_t claimed, number(false, left));
  size = claimed < 0 ? -1 : static_cast<int32_t>(claimed);
  if (view) view->reset();
  if (size < 0) return {};
  if (static_cast<size_t>(size) > left) return invalid("found invalid record structure: a {} of {} bytes in a record that has {} left", what, size, left);
  left -= static_cast<size_t>(size);
  if (detail_ == Detail::sizes) return skip(static_cast<size_t>(size));
  if (view) *view = BytesView(at_, static_cast<size_t>(size));
  at_ += size;
  return {};
}

void RecordReader::place(Record& record, int32_t offset_delta, int64_t timestamp_delta) const {
  record.offset_delta = offset_delta;
  record.offset = saturating_add(batch_.base_offset(), offset_delta);
  // Wraps as Java's does: the delta is the client's.
  record.timestamp = batch_.timestamp_type() == TimestampType::log_append_time
                         ? batch_.max_timestamp()
                         : static_cast<int64_t>(static_cast<uint64_t>(batch_.base_timestamp()) + static_cast<uint64_t>(timestamp_delta));
}

bool RecordReader::take_at_hand(Record& record, size_t size) {
  Cursor cursor{at_ + 1, at_ + size};  // behind the attributes
  const auto view = [&](int32_t bytes) {
    return bytes < 0 || detail_ == Detail::sizes ? std::nullopt : std::optional(BytesView(cursor.at - bytes, static_cast<size_t>(bytes)));
  };
  int32_t timestamp_delta = 0, offset_delta = 0;
  if (!cursor.number(timestamp_delta) || !cursor.number(offset_delta)) return false;
  if (!cursor.field(record.key_size)) return false;
  record.key = view(record.key_size);
  if (!cursor.field(record.value_size)) return false;
  record.value = view(record.value_size);
  if (!cursor.number(record.header_count) || record.header_count < 0) return false;
  const uint8_t* const headers_begin = cursor.at;
  for (int32_t i = 0; i < record.header_count; ++i) {
    if (!cursor.header()) return false;
  }
  if (cursor.at != cursor.end) return false;
  record.header_bytes = detail_ == Detail::whole ? BytesView(headers_begin, cursor.at) : BytesView{};
  place(record, offset_delta, timestamp_delta);
  at_ = cursor.at;
  return true;
}

Result<void> RecordReader::skip_headers(int64_t count, size_t& left) {
  while (count > 0) {
    // A record may have millions, and those in the window must cost no more than their decompression.
    const uint8_t* good = at_;
    for (Cursor cursor{at_, at_ + std::min(left, static_cast<size_t>(end_ - at_))}; count > 0 && cursor.header(); --count) good = cursor.at;
    left -= static_cast<size_t>(good - std::exchange(at_, good));
    if (count-- == 0) break;
    int32_t length = 0;
    TRY_VOID(field(left, length, nullptr, "header key"));
    if (length < 0) return invalid("a header key has a negative length");
    TRY_VOID(field(left, length, nullptr, "header value"));
  }
  return {};
}

Result<size_t> RecordReader::next_size() {
  if (left_ <= 0) return 0;
  if (end_ - at_ < 5) TRY_VOID(need(5));
  uint32_t raw = 0;
  get_varint32(BytesView(at_, static_cast<size_t>(end_ - at_)), raw);
  return raw / 2;
}

Result<bool> RecordReader::next(Record& record) {
  if (batch_.codec_number() > static_cast<int>(Compression::zstd))
    return fail(ErrorCode::CORRUPT_MESSAGE, "a batch has the codec number {}, which is none", batch_.codec_number());
  if (left_ < 0) return invalid("found invalid record count {} in a batch", left_);
  if (left_ == 0) return false;
  if (end_ - at_ < 5) TRY_VOID(need(5));
  uint32_t raw = 0;
  const size_t used = get_varint32(BytesView(at_, static_cast<size_t>(end_ - at_)), raw);
  if (used == 0) return invalid("incorrect declared batch size: the records end early, {} of {} are missing", left_, batch_.records_count());
  at_ += used;
  const int64_t size = unzigzag(raw);
  if (size < 0) return invalid("a record cannot have size {}", size);
  size_t left = static_cast<size_t>(size);
  if (detail_ == Detail::whole) {
    if (more_ && left > record_limit_) return fail(ErrorCode::MESSAGE_TOO_LARGE, "a record of {} bytes is larger than the {} that are read", left, record_limit_);
    TRY(const bool whole, need(left));
    if (!whole) return invalid("invalid record size: expected {} bytes, but the records end after {}", left, end_ - at_);
  }
  if (left > 0 && left <= static_cast<size_t>(end_ - at_) && take_at_hand(record, left)) {
    --left_;
    return true;
  }
  TRY(const bool some, need(1));
  if (!some || left == 0) return invalid("found invalid record structure: no attributes");
  ++at_;
  --left;
  TRY(const int64_t timestamp_delta, number(true, left));
  TRY(const int64_t offset_delta, number(false, left));
  place(record, static_cast<int32_t>(offset_delta), timestamp_delta);
  TRY_VOID(field(left, record.key_size, &record.key, "key"));
  TRY_VOID(field(left, record.value_size, &record.value, "value"));
  TRY(const int64_t header_count, number(false, left));
  if (header_count < 0) return invalid("a record has {} as its number of headers", header_count);
  if (static_cast<size_t>(header_count) > left)
    return invalid("found invalid number of record headers: {}, more than the {} bytes left", header_count, left);
  record.header_count = static_cast<int32_t>(header_count);
  const uint8_t* headers_begin = at_;
  TRY_VOID(skip_headers(header_count, left));
  record.header_bytes = detail_ == Detail::whole ? BytesView(headers_begin, at_) : BytesView{};
  if (left != 0) return invalid("a record declares {} bytes, but {} of them are left over", size, left);
  --left_;
  return true;
}

Result<void> RecordReader::finish() {
  if (left_ != 0) return invalid("{} records were not read", left_);
  TRY(const bool more, need(1));
  if (more) return invalid("the batch has bytes after its last declared record");
  return {};
}

}  // namespace castellan::record
