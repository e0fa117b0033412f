// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The five indexes in a segment's .indexes object. They have the formats of the local files. Pure.

#pragma once

#include "log/transaction_index.h"
#include "remote/objects/format/batch_walk.h"

namespace castellan::objects {

// Makes the offset index and the time index as a log does.
class IndexBuilder {
 public:
  IndexBuilder(const catalog::RemoteSegment& segment, int32_t interval_bytes);

  void add(const record::BatchView& batch, uint64_t position);
  Bytes take_offsets() { return std::move(offsets_); }
  Bytes take_times();

 private:
  void add_time();

  int64_t base_offset_;
  uint64_t interval_bytes_;
  uint64_t indexed_position_ = 0;
  int64_t indexed_timestamp_ = record::no_timestamp;
  int64_t largest_timestamp_ = record::no_timestamp;
  int64_t offset_of_largest_ = 0;
  Bytes offsets_;
  Bytes times_;
};

// A few thousand entries of the offset index and the time index. An index that makes no sense counts as empty.
class SeekIndex {
 public:
  SeekIndex(const catalog::RemoteSegment& segment, BytesView offsets, BytesView times);

  // The last place from which a scan reaches that offset.
  Cursor seek(int64_t offset) const;
  // No record before the result has a timestamp at or above `timestamp`.
  int64_t seek_time(int64_t timestamp) const;
  // No good batch begins at that entry. After a few such entries the whole offset index is given up.
  void distrust(uint64_t position);
  size_t memory_bytes() const { return sizeof(Cursor) * offsets_.size() + sizeof(Time) * times_.size(); }

 private:
  struct Time {
    int64_t timestamp = 0;
    int64_t offset = 0;
  };

  int64_t start_offset_;
  std::vector<Cursor> offsets_;
  std::vector<Time> times_;
  int wrong_entries_ = 0;
};

// The errors of the decoders are CORRUPT_MESSAGE.
Bytes encode_aborted(std::span<const log::AbortedTransaction> aborted);
Result<std::vector<log::AbortedTransaction>> decode_aborted(BytesView bytes);
Bytes encode_epochs(std::span<const log::EpochEntry> epochs);
Result<std::vector<log::EpochEntry>> decode_epochs(BytesView bytes);

}  // namespace castellan::objects
