// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Checks the batches of a segment that arrives in blocks. The writer and the reader share these rules, so a segment
// that was uploaded can be read. Pure.

#pragma once

#include <functional>

#include "protocol/record/batch.h"
#include "remote/catalog/remote_segment.h"

namespace castellan::objects {

// A place between two batches. No batch before it has an offset at or above `offset`.
struct Cursor {
  uint64_t position = 0;
  int64_t offset = 0;
  // The offset index claims this place, and that the batch here ends at `offset` or before it. Nothing has confirmed
  // it.
  bool is_claimed = false;

  friend bool operator==(const Cursor&, const Cursor&) = default;
};

// For an old message the view has only the header that record::old_header makes.
using BatchVisitor = std::function<void(const record::BatchView& batch, uint64_t position)>;

// `bytes` begin at the cursor. It visits the good batches, and moves the cursor behind them. It stops before a batch
// that it cannot judge without more bytes. At the end of the segment the cursor has the segment's end offset.
//
// A batch's CRC covers neither its base offset nor its leader epoch. So a batch behind a gap is good only if the next
// one follows it. If a block has a wrong checksum, a batch that begins before `suspect_end` must follow no gap, and
// must have the epoch that the segment's metadata gives it.
//
// CORRUPT_MESSAGE: the batch at the cursor is damaged.
Result<void> walk_batches(BytesView bytes, const catalog::RemoteSegment& segment, uint64_t suspect_end, Cursor& cursor,
                          const BatchVisitor& visit);

// Whether the batch has the leader epoch that the segment's metadata gives its offsets.
bool has_recorded_epoch(const record::BatchView& batch, const catalog::RemoteSegment& segment);

}  // namespace castellan::objects
