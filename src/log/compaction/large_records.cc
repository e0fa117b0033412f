// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/compaction/large_records.h"

#include <array>

#include "common/base/saturating.h"
#include "common/base/varint.h"

namespace castellan::log {

// Reads the records of a compressed batch field by field (doc/internals/formats/record-batch.md).
class RecordStream {
 public:
  explicit RecordStream(record::BatchView batch)
      : batch_(batch), decompressor_(record::make_decompressor(batch.compression(), batch.payload())) {}

  // Skips the rest of the current record, and reads the next one up to its key.
  Result<void> begin_record(record::Record& record) {
    TRY_VOID(take(left_, [](BytesView /*piece*/) {}));
    left_ = max_number_bytes;
    TRY(const int64_t size, number());
    if (size < 0 || size > INT32_MAX) return fail(ErrorCode::INVALID_RECORD, "a record cannot have size {}", size);
    left_ = static_cast<size_t>(size);
    TRY_VOID(take(1, [](BytesView /*attributes*/) {}));
    TRY(const int64_t timestamp_delta, number());
    TRY(const int64_t offset_delta, number());
    record = {};
    record.offset_delta = static_cast<int32_t>(offset_delta);
    record.offset = saturating_add(batch_.base_offset(), int64_t{record.offset_delta});
    record.timestamp = batch_.timestamp_type() == record::TimestampType::log_append_time
                           ? batch_.max_timestamp()
                           : static_cast<int64_t>(static_cast<uint64_t>(batch_.base_timestamp()) +
                                                  static_cast<uint64_t>(timestamp_delta));
    return {};
  }

  Result<void> read_key_and_value_size(record::Record& record, size_t key_limit) {
    TRY(record.key_size, field_size());
    const auto key_bytes = static_cast<size_t>(std::max(record.key_size, 0));
    const bool holds_key = record.key_size >= 0 && key_bytes <= key_limit;
    key_.clear();
    TRY_VOID(take(key_bytes, [&](BytesView piece) {
      if (holds_key) key_.append_range(piece);
    }));
    if (holds_key) record.key = BytesView(key_);
    TRY(record.value_size, field_size());
    if (record.value_size >= 0) record.value = BytesView();
    return {};
  }

  // Returns how many bytes of the current record are unread.
  size_t left() const { return left_; }

  // Passes the next bytes of the current record to `use`, in pieces.
  template <class Use>
  Result<void> take(size_t count, const Use& use) {
    if (count > left_) return fail(ErrorCode::INVALID_RECORD, "a field ends behind its record");
    left_ -= count;
    while (count > 0) {
      if (unread_.empty()) {
        TRY(const size_t filled, decompressor_->read(window_));
        if (filled == 0) return fail(ErrorCode::INVALID_RECORD, "the records end inside a record");
        unread_ = BytesView(window_).first(filled);
      }
      const BytesView piece = unread_.first(std::min(count, unread_.size()));
      use(piece);
      unread_ = unread_.subspan(piece.size());
      count -= piece.size();
    }
    return {};
  }

  static constexpr size_t max_number_bytes = 10;

 private:
  Result<int64_t> number() {
    uint64_t value = 0;
    for (size_t index = 0; index < max_number_bytes; ++index) {
      uint8_t byte = 0;
      TRY_VOID(take(1, [&byte](BytesView piece) { byte = piece.front(); }));
      value |= uint64_t{byte & 0x7fU} << (7 * index);
      if (byte < 0x80) return unzigzag(value);
    }
    return fail(ErrorCode::INVALID_RECORD, "a record has a number that is too long");
  }

  Result<int32_t> field_size() {
    TRY(const int64_t size, number());
    if (size > static_cast<int64_t>(left_)) return fail(ErrorCode::INVALID_RECORD, "a field ends behind its record");
    return static_cast<int32_t>(std::max<int64_t>(size, -1));
  }

  record::BatchView batch_;
  std::unique_ptr<record::Decompressor> decompressor_;
  Bytes window_ = Bytes(size_t{128} << 10);
  BytesView unread_;
  size_t left_ = 0;
  Bytes key_;
};

KeyReader::KeyReader(record::BatchView batch, size_t record_limit)
    : batch_(batch), record_limit_(record_limit), whole_(batch, record::Detail::whole, record_limit) {}

KeyReader::~KeyReader() = default;

Result<bool> KeyReader::next(record::Record& record) {
  if (!stream_) {
    auto more = whole_.next(record);
    if (more || more.error().code != ErrorCode::MESSAGE_TOO_LARGE) {
      ++records_read_;
      return more;
    }
    stream_ = std::make_unique<RecordStream>(batch_);
    for (int32_t skipped = 0; skipped < records_read_; ++skipped) TRY_VOID(stream_->begin_record(record));
  }
  if (records_read_ == batch_.records_count()) return false;
  ++records_read_;
  TRY_VOID(stream_->begin_record(record));
  TRY_VOID(stream_->read_key_and_value_size(record, record_limit_));
  return true;
}

Result<Bytes> copy_records(record::BatchView batch, const std::vector<bool>& kept,
                           const record::BatchOptions& options) {
  // This builder gets only the offsets and timestamps, and supplies the header.
  record::BatchBuilder outline(options);
  const auto compressor = record::make_compressor(options.compression, options.level);
  Bytes copy(record::batch_header_size);
  const auto write = [&](BytesView piece) { compressor->write(piece, copy); };
  std::optional<int64_t> base_timestamp = options.delete_horizon;
  RecordStream stream(batch);
  record::Record record;
  for (const bool is_kept : kept) {
    TRY_VOID(stream.begin_record(record));
    if (!is_kept) continue;
    outline.append_at(record.offset, record.timestamp, std::nullopt, std::nullopt);
    if (!base_timestamp) base_timestamp = record.timestamp;
    const uint64_t timestamp_delta = static_cast<uint64_t>(record.timestamp) - static_cast<uint64_t>(*base_timestamp);
    std::array<uint8_t, 1 + (2 * RecordStream::max_number_bytes)> fields{};
    size_t used = 1;  // The attributes are 0.
    used += put_varint(&fields.at(used), zigzag(static_cast<int64_t>(timestamp_delta)));
    used += put_varint(&fields.at(used), zigzag32(record.offset_delta));
    if (used + stream.left() > INT32_MAX)
      return fail(ErrorCode::MESSAGE_TOO_LARGE, "the record at offset {} would exceed 2 GiB", record.offset);
    std::array<uint8_t, RecordStream::max_number_bytes> size{};
    write(BytesView(size).first(put_varint(size.data(), zigzag32(static_cast<int32_t>(used + stream.left())))));
    write(BytesView(fields).first(used));
    TRY_VOID(stream.take(stream.left(), write));
  }
  compressor->finish(copy);
  const Bytes header = outline.finish(batch.last_offset());
  std::copy_n(header.begin(), record::batch_header_size, copy.begin());
  store_big_endian(&copy.at(record::header::length), static_cast<int32_t>(copy.size() - record::batch_prefix_size));
  record::set_crc(copy);
  return copy;
}

}  // namespace castellan::log
