// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/dump_log/batch_file.h"

#include <algorithm>

#include "protocol/record/old_format.h"

namespace castellan::cli {
namespace {

constexpr size_t prefix_size = record::header::magic + 1;
constexpr int32_t length_min = static_cast<int32_t>(record::old_message_size_min - record::batch_prefix_size);

}  // namespace

Result<BatchFile> BatchFile::open(io::FileSystem& files, const std::string& path) {
  TRY(auto file, files.open(path, io::OpenMode::read_only));
  TRY(const uint64_t size, file->size());
  return BatchFile(std::move(file), size);
}

Result<std::optional<BytesView>> BatchFile::at(uint64_t position, uint64_t end) {
  if (position + prefix_size >= end) return std::nullopt;
  bytes_.resize(prefix_size);
  TRY_VOID(file_->read_at(position, bytes_));
  const auto length = load_big_endian<int32_t>(bytes_.data() + record::header::length);
  const bool old = record::is_old_magic(static_cast<int8_t>(bytes_[record::header::magic]));
  const int32_t least = old ? length_min : static_cast<int32_t>(record::batch_header_size - record::batch_prefix_size);
  if (length < length_min || (length < least && position + record::batch_prefix_size + static_cast<uint32_t>(length) <= end))
    return fail(ErrorCode::CORRUPT_MESSAGE, "a batch cannot have {} bytes behind its length", length);
  const uint64_t size = record::batch_prefix_size + static_cast<uint64_t>(length);
  if (position + size > end) return std::nullopt;
  bytes_.resize(size);
  TRY(const size_t got, file_->read_at(position, bytes_));
  if (got < size) return fail(ErrorCode::KAFKA_STORAGE_ERROR, "{} became shorter while it was read", file_->path());
  return BytesView(bytes_);
}

BatchHead::BatchHead(BytesView batch)
    : view_(BytesView(header_)), old_(record::is_old_magic(static_cast<int8_t>(batch[record::header::magic]))) {
  if (old_) {
    header_ = *record::old_header(batch);
    valid_ = record::old_checksum_valid(batch);
  } else {
    std::ranges::copy(batch.first(record::batch_header_size), header_.begin());
    valid_ = record::BatchView(batch).crc_valid();
  }
}

}  // namespace castellan::cli
