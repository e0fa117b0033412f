// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The part of a read that may be copied or replayed. No checksum covers a base offset, and one that is too high looks
// like a gap that compaction has left: the reader would never ask for the offsets in between. The next batch exposes
// it, and Log::check_first_batch covers the first one. So a batch in doubt is left to come first in the next read.
//
// Any thread. Malformed bytes are left to the reader.

#pragma once

#include "protocol/record/batch.h"

namespace castellan::log {

inline BytesView confirmed_batches(BytesView records) {
  size_t last_position = 0;
  bool last_follows_gap = false;
  int64_t last_offset = -1;
  for (size_t position = 0; records.size() - position >= record::batch_header_size;) {
    const record::BatchView batch(records.subspan(position));
    if (batch.size() < record::batch_header_size || batch.size() > records.size() - position) break;
    if (batch.magic() != record::current_magic) return records;
    if (position > 0 && batch.base_offset() <= last_offset)
      return records.first(last_follows_gap ? last_position : position);
    last_follows_gap = position > 0 && batch.base_offset() - 1 > last_offset;
    last_offset = batch.last_offset();
    last_position = std::exchange(position, position + batch.size());
  }
  return last_follows_gap ? records.first(last_position) : records;
}

// What a follower appends. No checksum covers a leader epoch either, and the leader checks only that of the first
// batch. So a batch with another epoch is left to come first in the next fetch.
inline BytesView confirmed_batches_of_one_epoch(BytesView records) {
  const BytesView confirmed = confirmed_batches(records);
  for (size_t position = 0; confirmed.size() - position >= record::batch_header_size;) {
    const record::BatchView batch(confirmed.subspan(position));
    if (batch.size() < record::batch_header_size || batch.size() > confirmed.size() - position) break;
    if (batch.magic() != record::current_magic) break;
    if (batch.leader_epoch() != record::BatchView(confirmed).leader_epoch()) return confirmed.first(position);
    position += batch.size();
  }
  return confirmed;
}

}  // namespace castellan::log
