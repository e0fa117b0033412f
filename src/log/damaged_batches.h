// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Decides whether a valid batch behind damaged bytes belongs to the log, or is part of a damaged batch. The value of a
// record may hold a record batch, with any offsets and a correct checksum.
//
// Owned by one search of a SegmentScanner, on its thread. Errors are the disk's.

#pragma once

#include "common/base/crc32c.h"
#include "protocol/record/batch.h"
#include "system/io/file.h"

namespace castellan::log {

class DamagedBatches {
 public:
  // The damage begins at `position`, where a batch should begin. Its base offset should be from `min_offset` to
  // `max_offset`. The file ends at `end`.
  DamagedBatches(const io::File& file, uint64_t position, uint64_t end, int64_t min_offset, int64_t max_offset)
      : file_(file), file_end_(end), min_offset_(min_offset), max_offset_(max_offset), batch_end_(position) {}

  // Whether the position lies inside a batch whose length is credible. Positions must increase from call to call.
  Result<bool> contains(uint64_t position) {
    while (is_credible_ && position > batch_end_) {
      TRY(is_credible_, next_batch());
    }
    if (!is_credible_ || position == batch_end_) return false;
    if (position < batch_begin_ + record::batch_header_size) return true;
    // The checksum does not cover the length. If it matches here, the length is the only damage.
    TRY(const bool ends_here, checksum_matches(position));
    return !ends_here;
  }

 private:
  // Continues with the batch at batch_end_, and returns whether its length is credible.
  Result<bool> next_batch() {
    TRY(const size_t got, file_.read_at(batch_end_, header_));
    if (got < header_.size()) return false;
    const record::BatchView header(header_);
    const uint32_t length = header.size() - record::batch_prefix_size;
    batch_begin_ = batch_end_;
    checksum_end_ = UINT64_MAX;
    // A length with a flipped bit may end at a nested batch, or beyond the file with nested batches up to its end.
    for (int bit = 0; bit < 32; ++bit) {
      batch_end_ = batch_begin_ + record::batch_prefix_size + (length ^ (1U << bit));
      TRY(const uint64_t next_size, batch_size_at(batch_end_));
      TRY(const bool ends_here, next_size > 0 || batch_end_ == file_end_ ? checksum_matches(batch_end_) : false);
      if (ends_here) return true;
    }
    batch_end_ = batch_begin_ + header.size();
    if (length > INT32_MAX || header.size() < record::batch_header_size) return false;
    // Random bytes seldom have correct fields on both sides of the length. Otherwise the checksum must confirm it.
    const bool has_offset = min_offset_ <= header.base_offset() && header.base_offset() <= max_offset_;
    return has_offset && header.magic() == record::current_magic ? true : checksum_matches(batch_end_);
  }

  // Whether the current batch has its checksum if it ends at that position.
  Result<bool> checksum_matches(uint64_t end) {
    if (end < batch_begin_ + record::batch_header_size || end > file_end_) return false;
    if (end < checksum_end_)
      std::tie(checksum_, checksum_end_) = std::pair(0, batch_begin_ + record::header::attributes);
    for (Bytes block; checksum_end_ < end; checksum_end_ += block.size()) {
      block.resize(std::min<uint64_t>(256 << 10, end - checksum_end_));
      TRY_VOID(file_.read_at(checksum_end_, block));
      checksum_ = crc32c(block, checksum_);
    }
    return checksum_ == record::BatchView(header_).crc();
  }

  // By its header alone. 0 where no batch begins, or where it would reach beyond the file.
  Result<uint64_t> batch_size_at(uint64_t position) const {
    if (position + record::batch_header_size > file_end_) return 0;
    Bytes bytes(record::batch_header_size);
    TRY_VOID(file_.read_at(position, bytes));
    const record::BatchView header{BytesView(bytes)};
    const bool is_header = header.magic() == record::current_magic && header.size() >= record::batch_header_size;
    return is_header && header.size() <= file_end_ - position ? header.size() : 0;
  }

  const io::File& file_;
  uint64_t file_end_;
  int64_t min_offset_;
  int64_t max_offset_;
  std::array<uint8_t, record::batch_header_size> header_{};
  uint64_t batch_begin_ = 0;
  uint64_t batch_end_;
  bool is_credible_ = true;
  uint32_t checksum_ = 0;  // covers the bytes up to checksum_end_
  uint64_t checksum_end_ = 0;
};

}  // namespace castellan::log
