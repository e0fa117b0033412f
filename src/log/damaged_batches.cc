// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/damaged_batches.h"

#include "common/base/crc32c.h"
#include "protocol/record/batch.h"

namespace castellan::log {

namespace {

bool has_possible_length(BytesView header) {
  const auto length = load_big_endian<int32_t>(header.data() + record::header::length);
  return length >= static_cast<int32_t>(record::batch_header_size - record::batch_prefix_size);
}

}  // namespace

Result<bool> DamagedBatches::checksum_matches(uint64_t end) {
  constexpr uint64_t max_block_bytes = 256 << 10;
  for (Bytes block; checksum_end_ < end; checksum_end_ += block.size()) {
    block.resize(std::min(max_block_bytes, end - checksum_end_));
    TRY_VOID(file_.read_at(checksum_end_, block));
    checksum_ = crc32c(block, checksum_);
  }
  return checksum_ == stored_checksum_;
}

void DamagedBatches::restart_checksum() {
  checksum_ = 0;
  checksum_end_ = batch_begin_ + record::header::attributes;
}

Result<std::optional<uint64_t>> DamagedBatches::end_with_corrected_length(uint32_t length) {
  for (int bit = 0; bit < 32; ++bit) {
    const uint64_t end = batch_begin_ + record::batch_prefix_size + (length ^ (1U << bit));
    if (end < batch_begin_ + record::batch_header_size || end > file_end_) continue;
    TRY(const uint64_t next_size, batch_size_at(end));
    if (next_size == 0 && end < file_end_) continue;
    restart_checksum();
    TRY(const bool matches, checksum_matches(end));
    if (matches) return end;
  }
  restart_checksum();
  return std::nullopt;
}

Result<void> DamagedBatches::read_header() {
  Bytes bytes(record::batch_header_size);
  TRY(const size_t got, file_.read_at(batch_end_, bytes));
  is_credible_ = got == bytes.size();
  if (!is_credible_) return {};
  const record::BatchView header{BytesView(bytes)};
  batch_begin_ = batch_end_;
  stored_checksum_ = header.crc();
  // A wrong length may end at a nested batch, or beyond the file with nested batches that lead to its end.
  TRY(const auto corrected, end_with_corrected_length(header.size() - record::batch_prefix_size));
  batch_end_ = corrected.value_or(batch_begin_ + header.size());
  is_credible_ = corrected || has_possible_length(bytes);
  if (corrected || !is_credible_) return {};
  // Random bytes seldom have correct fields on both sides of the length. Otherwise the checksum must confirm it.
  if (header.magic() == record::current_magic && header.base_offset() >= min_offset_ &&
      header.base_offset() <= max_offset_)
    return {};
  is_credible_ = batch_end_ <= file_end_;
  if (is_credible_) {
    TRY(is_credible_, checksum_matches(batch_end_));
  }
  return {};
}

Result<uint64_t> DamagedBatches::batch_size_at(uint64_t position) const {
  if (position + record::batch_header_size > file_end_) return 0;
  Bytes bytes(record::batch_header_size);
  TRY_VOID(file_.read_at(position, bytes));
  const record::BatchView header{BytesView(bytes)};
  const bool is_header = header.magic() == record::current_magic && has_possible_length(bytes);
  return is_header && header.size() <= file_end_ - position ? header.size() : 0;
}

Result<uint64_t> DamagedBatches::follow_lengths(uint64_t position) const {
  for (uint64_t size = 1; size > 0; position += size) {
    TRY(size, batch_size_at(position));
  }
  return position;
}

Result<bool> DamagedBatches::contains(uint64_t position) {
  while (is_credible_ && position > batch_end_) TRY_VOID(read_header());
  if (!is_credible_ || position == batch_end_) return false;
  if (position < batch_begin_ + record::batch_header_size || position < checksum_end_) return true;
  // The checksum does not cover the length. If it matches here, the length is the only damage.
  TRY(const bool ends_here, checksum_matches(position));
  if (ends_here) return false;
  if (position < chain_end_) return true;  // this keeps the search linear
  TRY(const uint64_t next_size, batch_size_at(batch_end_));
  if (next_size > 0 || batch_end_ == file_end_) return true;  // what follows confirms the length
  // The length may be damaged too. Batches that lead to the end of the file are then the log's own.
  TRY(chain_end_, follow_lengths(position));
  return chain_end_ != file_end_;
}

}  // namespace castellan::log
