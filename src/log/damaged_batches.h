// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Tells whether a valid batch behind damaged bytes belongs to the log, or is part of a damaged batch. The value of a
// record may hold a record batch, with any offsets and a correct checksum.
//
// Owned by one search of a SegmentScanner, on its thread. Errors are the disk's.

#pragma once

#include <optional>

#include "system/io/file.h"

namespace castellan::log {

class DamagedBatches {
 public:
  // The damage begins at `position`, where a batch should begin. Its base offset should be from `min_offset` to
  // `max_offset`. The file ends at `end`.
  DamagedBatches(const io::File& file, uint64_t position, uint64_t end, int64_t min_offset, int64_t max_offset)
      : file_(file), file_end_(end), min_offset_(min_offset), max_offset_(max_offset), batch_end_(position) {}

  // Whether the position lies inside a batch whose length is credible. Positions must increase from call to call.
  Result<bool> contains(uint64_t position);

 private:
  // Goes on to the batch at batch_end_.
  Result<void> read_header();
  // Where the current batch ends, if its checksum confirms a length that differs from its header's in one bit.
  Result<std::optional<uint64_t>> end_with_corrected_length(uint32_t length);
  void restart_checksum();
  // Of the current batch, as if it ended at that position.
  Result<bool> checksum_matches(uint64_t end);
  // By its header alone. 0 where no batch begins, or where it would reach beyond the file.
  Result<uint64_t> batch_size_at(uint64_t position) const;
  // Where the batches from that position on end, by their headers alone.
  Result<uint64_t> follow_lengths(uint64_t position) const;

  const io::File& file_;
  const uint64_t file_end_;
  const int64_t min_offset_;
  const int64_t max_offset_;
  uint64_t batch_begin_ = 0;
  uint64_t batch_end_;  // according to its header
  bool is_credible_ = true;
  uint32_t stored_checksum_ = 0;
  uint32_t checksum_ = 0;  // of the bytes up to checksum_end_
  uint64_t checksum_end_ = 0;
  uint64_t chain_end_ = 0;  // the last result of follow_lengths
};

}  // namespace castellan::log
