// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The part of a fetch response that a follower may append. No checksum covers a base offset, and one that is too high
// looks like a gap that compaction has left: the follower would never fetch the offsets in between. The next batch
// exposes it, and the leader checks the first one. So a last batch that follows a gap is left to the next fetch.
//
// Any thread. Malformed bytes are left to the append.

#pragma once

#include "protocol/record/batch.h"

namespace castellan::replication {

inline BytesView confirmed_batches(BytesView records) {
  size_t last_position = 0;
  bool last_follows_gap = false;
  int64_t last_offset = 0;
  for (size_t position = 0; records.size() - position >= record::batch_header_size;) {
    const record::BatchView batch(records.subspan(position));
    if (batch.size() < record::batch_header_size || batch.size() > records.size() - position) break;
    if (batch.magic() != record::current_magic || batch.base_offset() < 0) return records;
    last_follows_gap = position > 0 && batch.base_offset() - 1 > last_offset;
    last_offset = batch.last_offset();
    last_position = std::exchange(position, position + batch.size());
  }
  return last_follows_gap ? records.first(last_position) : records;
}

}  // namespace castellan::replication
